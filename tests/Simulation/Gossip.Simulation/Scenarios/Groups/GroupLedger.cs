using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Wire;

namespace Gossip.Simulation.Scenarios;

/// <summary>Records what handlers do in a <see cref="GroupWorld"/>, and checks the promises.
/// </summary>
internal sealed class GroupLedger(GroupWorld world)
{
    /// <summary>Progress is reported every 100 ms, plus a little for a status's size.</summary>
    private static readonly TimeSpan Unreported = TimeSpan.FromMilliseconds(105);

    /// <summary>For the two sides of a new link to agree, if each hop takes its longest.</summary>
    private static readonly TimeSpan Meeting = TimeSpan.FromMilliseconds(300);

    /// <summary>Eight keys that share two buckets, so that they must pass each other.</summary>
    private static readonly string[] Keys =
    [
        .. Enumerable.Range(0, int.MaxValue).Select(number => $"key-{number}")
            .Where(key => Buckets.HashOf(key) % Buckets.Count < 2).Take(8),
    ];

    private readonly List<(GroupNode Node, ModelMessage Message, bool IsSuspect)> _running = [];

    public List<ModelEntry> Entries { get; } = [];

    public SortedDictionary<string, double> Counts { get; } = new(StringComparer.Ordinal);

    public IEnumerable<ModelMessage> Messages => Entries.SelectMany(entry => entry.Messages);

    public void Count(string name, long amount = 1)
    {
        if (amount > 0)
        {
            Counts[name] = Counts.GetValueOrDefault(name) + amount;
        }
    }

    public ModelEntry Write(LogId log, ulong past)
    {
        var random = world.Draw.Random;
        Payload[] payloads =
        [
            .. Enumerable.Range(0, random.Next(1, 4)).Select(_ => random.Next(12) is var key and < 8
                ? new Payload(new byte[1], [new(Buckets.KeyHeader, Keys[key])])
                : new Payload(new byte[1])),
        ];
        var header = new Header
        {
            Network = "",
            Topic = GroupWorld.Group.Topic,
            Log = log,
            Seq = world.History.LengthOf(log) + Entries.Count(other => other.Dot.Log == log) + 1,
            Prev = EntryId.None,
            Clock = [],
            Time = 0,
            PayloadCount = payloads.Length,
            PayloadBytes = 0,
            PayloadHash = default,
        };
        var id = new EntryId(new(world.Draw.Number(), 0, 0, (ulong)Entries.Count));
        var entry = new ModelEntry(
            new(new(header, id, default, default), PayloadCodec.Encode(payloads)),
            1UL << Entries.Count,
            past);
        entry.Messages.AddRange(payloads.Select((payload, i) =>
            new ModelMessage(entry, i, Buckets.Of(id, i, payload))
            {
                Failures = random.Next(30) switch
                {
                    0 when !world.HasDefaultTimes => int.MaxValue,
                    1 or 2 => 1,
                    3 when !world.HasDefaultTimes => 2,
                    _ => 0,
                },
                IsFatal = world.HasFaults && !world.HasDefaultTimes && random.Next(80) == 0,
                Key = payload.HeaderOf(Buckets.KeyHeader),
                IsSlow = !world.HasDefaultTimes && random.Next(40) == 0,
                Type = GroupWorld.Types[random.Next(2)],
            }));
        Entries.Add(entry);
        Count("messages", payloads.Length);
        return entry;
    }

    public ModelMessage MessageOf(GroupDelivery delivery) =>
        Entries[(int)delivery.Entry.Entry.Id.Hash.D].Messages[delivery.Index];

    public void Begin(GroupNode node, GroupDelivery delivery)
    {
        var message = MessageOf(delivery);
        Broken.Unless(
            world.HasFaults || message.IsSentBack || delivery.Attempt == message.FailedRuns + 1,
            $"{message} has attempt {delivery.Attempt} after {message.FailedRuns} failures");
        Broken.Unless(
            !_running.Exists(r => r.Node == node && (r.IsSuspect || delivery.WasInterrupted)),
            $"node {node.Number} runs {message} although a message must run alone");
        foreach (var (other, running, _) in _running.Where(r => SharesOwner(r.Message, message)))
        {
            Broken.Unless(
                other == node
                    ? !SharesOrder(running, message)
                    : !world.IsPinned && IsExcused(node, n => n == other),
                $"nodes {node.Number} and {other.Number} run {message} and {running} at once");
        }

        if (message.FinishedBy is { } first)
        {
            Broken.Unless(
                (world.HasFaults && message.IsSentBack) || IsExcused(node, n => n.Machine == first
                    || (message.IsIn(n.State.Progress) && n.State.Epoch.Is(node.State.Epoch))),
                $"node {node.Number} handles {message} again at {world.Time.Now}");
            Count("duplicates");
        }

        CheckOrder(node, message);
        _running.Add((node, message, delivery.WasInterrupted));
    }

    public void End(GroupNode node, ModelMessage message) =>
        _running.RemoveAll(running => running.Node == node && running.Message == message);

    /// <summary>Called when a worker passes over a message whose type it does not handle.</summary>
    public void Skip(GroupNode node, ModelMessage message)
    {
        Broken.Unless(
            IsExcused(node, other => other.IsWorking && other.Types.Includes(message.Type)
                && world.Time.Now - other.JoinedAt > Meeting),
            $"node {node.Number} skips {message}, which another worker handles");
        Count("skipped_for_type");
        Finish(node, message);
    }

    /// <summary>A message that only ran beside a fatal one must never get here.</summary>
    public void GiveUp(GroupNode node, ModelMessage message)
    {
        Broken.Unless(
            message.FailedRuns + message.LoneDeaths >= world.SettingsOf(node.Number).AttemptsMax
            || message.IsGivenUp
            || (world.HasFaults && (message.IsFatal || message.Failures > 1 || message.IsSentBack)),
            $"{message} becomes a dead letter although it had attempts left");
        message.IsDeadLetter = true;
        Count("dead_letters");
        Count("fatal_dead_letters", message.IsFatal ? 1 : 0);
        Finish(node, message);
    }

    /// <summary>Called when the state machine is told that the message is done.</summary>
    public void Finish(GroupNode node, ModelMessage message) =>
        (message.FinishedBy, message.FinishedAt) = (node.Machine, world.Time.Now);

    public void Crash(GroupNode node)
    {
        if (_running.FindAll(running => running.Node == node) is [var alone])
        {
            alone.Message.LoneDeaths++;
        }

        _running.RemoveAll(running => running.Node == node);
        var late = Messages.FirstOrDefault(m => m.FinishedBy == node.Machine && !m.IsSentBack
            && world.Time.Now - m.FinishedAt > Unreported && !m.IsIn(node.State.Progress));
        Broken.Unless(late is null, $"node {node.Number} never reported {late}");
    }

    /// <summary>Says what is left to do; null if nothing is.</summary>
    public string? Unfinished()
    {
        foreach (var message in Messages)
        {
            var isHeld = world.Nodes.Any(node => node.Replica.Holds(message.Entry));
            var isFinished = message.FinishedBy is not null
                || (world.HasFaults && message.IsSentBack);
            if (isHeld && !(isFinished && world.Nodes.All(n => message.IsIn(n.State.Progress))))
            {
                return $"{message} is {(isFinished ? "not in every node's progress" : "lost")}";
            }

            // A restore can destroy the only copy of an entry, and then nobody knows of it.
            if (!isHeld && !isFinished && world.Nodes.Any(n => n.Replica.Lacks(message.Entry))
                && !world.Nodes.All(n => message.IsIn(n.State.Lost)))
            {
                return $"{message} was deleted, and its loss is not reported";
            }
        }

        return null;
    }

    /// <summary>Whether one worker gets both messages.</summary>
    public bool SharesOwner(ModelMessage one, ModelMessage other) =>
        world.RunsOnOneNode || one.Bucket == other.Bucket;

    public bool SharesOrder(ModelMessage one, ModelMessage other) =>
        world.RunsOnOneNode || one == other || (one.Key is not null && one.Key == other.Key);

    /// <summary>
    /// The order of a key holds through every fault, except for a message that was deleted
    /// somewhere or was sent back. A repeat may follow later messages only if those are repeated
    /// too.
    /// </summary>
    private void CheckOrder(GroupNode node, ModelMessage message)
    {
        var earlier = Messages.Where(other =>
            other is { FinishedBy: null, IsSentBack: false, Entry.WasLacked: false }
            && other.Precedes(message)).ToList();
        var skipped = earlier.Find(other => SharesOrder(other, message));
        Broken.Unless(skipped is null, $"{message} is handled before {skipped}");
        Count("overtook_in_bucket", earlier.Count(other => other.Bucket == message.Bucket));

        var later = message is { IsSentBack: false, Entry.WasLacked: false }
            ? Messages.FirstOrDefault(other => message.Precedes(other)
                && SharesOrder(other, message) && other.IsIn(node.State.Progress)
                && !message.IsIn(node.State.Progress) && !world.RunsOnOneNode)
            : null;
        Broken.Unless(later is null, $"{message} is handled after {later}, which is finished");
    }

    /// <summary>Whether a fault keeps the node from hearing any that knows better.</summary>
    private bool IsExcused(GroupNode node, Func<GroupNode, bool> knows) => world.HasFaults
        && (world.Time.Now - world.LinksChangedAt < Meeting || !world.ComponentOf(node).Any(knows));
}
