using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Protocol;

namespace Gossip.NodeSimulation;

/// <summary>Publishes to one topic, remembers every call, and checks the receipts.</summary>
internal sealed class TopicPublisher(TopicFeature topic)
{
    private static readonly Situation Refused = new("messages: a full disk refused a publish");
    private static readonly Situation Alone = new("messages: a node without peers published");
    private static readonly Situation RetriedElsewhere =
        new("messages: a publish was retried on another node");

    private static readonly Situation Unseen =
        new("seats: a key was published after one of its messages that the instance had not read");

    private readonly Dictionary<string, SentMessage> _messages = [];
    private readonly Dictionary<Instance, List<SentMessage>> _known = [];

    public IReadOnlyDictionary<string, SentMessage> Messages => _messages;

    private World World => topic.World;

    /// <summary>Records that whatever this instance publishes now follows the message.</summary>
    public void AddCause(Instance instance, SentMessage message)
    {
        _known.TryAdd(instance, []);
        _known[instance].Add(message);
    }

    public async Task<SentMessage> PublishAsync(Instance instance, Command step)
    {
        var marker = Markers.Of(topic.Name, step.Number("n"));
        var peers = Math.Min(step.Number("acks"), World.Story.Members.Count - 1);
        var attempt = new SentMessage.Attempt(instance, World.Now, peers);
        _messages.TryAdd(marker, new(marker, step, ListCauses(step, attempt)));
        var message = _messages[marker];
        message.Attempts.Add(attempt);
        World.Ledger.Count(
            RetriedElsewhere, message.Attempts[0].Instance.Machine != instance.Machine);

        var error = await Calls.TryAsync(async () => attempt.Receipt =
            await instance.Node.PublishAsync(topic.Topic, marker, OptionsOf(message, peers)));
        attempt.ReturnedAt = World.Now;
        instance.Note($"published {message}: {error.Result()}");
        if (error is null)
        {
            AddCause(instance, message);
            CheckReceipt(message, attempt);
            await CheckConflictAsync(instance, message);
        }
        else
        {
            CheckError(message, attempt, error);
        }

        return message;
    }

    public IEnumerable<Finding> FindHanging() =>
        from message in _messages.Values
        from attempt in message.Attempts
        where attempt.ReturnedAt is null && attempt.Instance.IsServing
        select topic.Describe("publish-hangs", $"{attempt.Instance} still publishes {message}.");

    private static PublishOptions OptionsOf(SentMessage message, int peers)
    {
        var step = message.Step;
        return new()
        {
            Acks = peers == 0 ? Acks.Local : Acks.Peers(peers),
            MessageId = step.Has("id") ? $"id-{step.Text("n")}" : null,
            Key = step.Has("key") ? new PublishKey($"key-{step.Text("n")}") : null,
            PartitionKey = step.Find("partition"),
            Subject = message.Subject,
            TimeToLive = step.Has("ttl") ? step.Duration("ttl") : null,
        };
    }

    /// <summary>
    /// A message follows what its author has published or received. With seats, it also follows all
    /// acknowledged messages of its key. The list is lazy, because a restore can excuse those.
    /// </summary>
    private IEnumerable<SentMessage> ListCauses(Command step, SentMessage.Attempt attempt)
    {
        List<SentMessage> known = [.. _known.GetValueOrDefault(attempt.Instance, [])];
        if (!CatchesUp(step))
        {
            return known;
        }

        var unseen = _messages.Values.Except(known).Where(earlier =>
            earlier.Acknowledged is not null
            && earlier.Step.Find("partition") == step.Text("partition")).ToList();
        World.Ledger.Count(Unseen, unseen.Count > 0);
        return known.Concat(unseen.Where(_ => World.CatchUps.Applies));
    }

    private bool CatchesUp(Command step) =>
        World.CatchUps.Applies && topic.IsDurable && step.Has("partition");

    /// <summary>A node that remembers an id or a key refuses it for other content.</summary>
    private async Task CheckConflictAsync(Instance instance, SentMessage message)
    {
        var options = OptionsOf(message, peers: 0) with { Subject = "other" };
        if ((options.MessageId is null && options.Key is null) || !topic.KeepsAll
            || World.Accidents.Include(FaultKinds.Clock | FaultKinds.DiskLoss))
        {
            return;
        }

        var error = await Calls.TryAsync(
            () => instance.Node.PublishAsync(topic.Topic, message.Marker, options));
        if (error is null)
        {
            topic.Fail("conflict-accepted", $"{instance} accepted other content for {message}.");
        }
    }

    private void CheckReceipt(SentMessage message, SentMessage.Attempt attempt)
    {
        var (instance, receipt) = (attempt.Instance, attempt.Receipt!);
        World.Ledger.Count(
            Alone, instance.IsServing && instance.Node.ConnectedPeersOf(topic.Topic).Count == 0);
        if (receipt.Holders.Distinct().Count() < attempt.Peers)
        {
            topic.Fail("too-few-holders", $"{message} has {receipt.Holders.Count} holders.");
        }

        // A node remembers the id of a message that retention has deleted before it arrived.
        if (topic.IsDurable && (!message.WasRetried || topic.KeepsAll))
        {
            topic.CheckReceipt(instance, message.Marker, attempt.Peers);
        }

        if (topic.IsDurable && receipt.Id != message.Acknowledged!.Receipt!.Id
            && message.Attempts.TrueForAll(call => call.Instance.Store.Disk == instance.Store.Disk)
            && !(message.Step.Has("id") && message.WasRetriedByLaterClock)
            && MustRemember(instance.Machine, message))
        {
            topic.Fail(
                message.Step.Has("id") ? "id-stored-twice" : "key-stored-twice",
                $"A retry of {message} at {instance} got a new receipt.");
        }
    }

    /// <summary>A restored node recovers its ids and keys, if its peers can return them.</summary>
    private bool MustRemember(Machine machine, SentMessage message) =>
        !World.Accidents.Include(FaultKinds.DiskLoss)
        || (topic.KeepsAll && !World.Copies.WasDestroyed(message.Marker)
            && World.Accidents.AreOnly(
                FaultKinds.Backup, machine, message.Attempts[0].At - Accidents.Aftermath));

    /// <summary>A node accepts publishes also when it is alone.</summary>
    private void CheckError(SentMessage message, SentMessage.Attempt attempt, GossipException error)
    {
        var (instance, since) = (attempt.Instance, attempt.At - Accidents.Aftermath);
        World.Ledger.Count(Refused, instance.Machine.Disk.IsFull);
        if (topic.IsDurable && error.Code.StartsWith("store-", StringComparison.Ordinal))
        {
            World.Health.Problems.RecordRefusal(instance);
        }

        // After a lost disk, peers may be unable to deliver until an operator acts.
        var hasCause = error is AcknowledgementException
            ? World.Accidents.Include(~FaultKinds.Clock, since: since)
                || World.Accidents.Include(FaultKinds.DiskLoss)
            : World.Accidents.Include(FaultKinds.Hindrance, instance.Machine, since);
        if (!hasCause && instance.IsServing)
        {
            topic.Fail($"refused.{error.Code}", $"{instance} refused {message}: {error.Message}");
        }
    }
}
