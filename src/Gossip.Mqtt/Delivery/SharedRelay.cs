using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Gossip.Actors;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Telemetry;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Delivery;

/// <summary>
/// Passes a shared message that no member at this node may read to a member at another node. A
/// consumer group knows nothing of rights, so a member with few would destroy its node's part.
/// </summary>
/// <param name="context">The listener.</param>
/// <param name="topic">The topic of sessions, in which the listeners ask each other.</param>
internal sealed class SharedRelay(ListenerContext context, string topic)
{
    public const string Work = "pass a shared message to another node";

    private const string OfferHeader = "mqtt-shared-offer";
    private const string WorkerSuffix = "+relay";
    private const string Handled = "handled";
    private const string Returned = "returned";
    private const string Unreadable = "unreadable";
    private const string Unreachable = "unreachable";

    /// <summary>It is never sent, but stands for the lack of an answer.</summary>
    private const string Silent = "silent";

    /// <summary>An offer only waits for a client, so as many run as a responder allows.</summary>
    private const int OffersAtOnce = 4096;

    /// <summary>The group hands a released message out again at once.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private static readonly JsonSerializerOptions Json =
        new() { TypeInfoResolver = new DefaultJsonTypeInfoResolver() };

    private readonly string _self = context.Node.Did.ToString();

    /// <summary>An offer is repeated if it times out, but a slow member must get it only once.
    /// </summary>
    private readonly ConcurrentDictionary<(string Filter, string Id), Lazy<Task<string>>> _open =
        new();

    /// <summary>Whether this listener accepts offers.</summary>
    public bool IsEnabled { get; init; }

    /// <summary>The full name of the durable topic that has the offered messages.</summary>
    public string MessagesTopic { get; init; } = context.Options.Topic;

    /// <summary>Without it, only the members at the listed workers count.</summary>
    public IAbsentMembers? Absent { get; init; }

    /// <summary>Tells the other workers of a group that this one accepts offers.</summary>
    public string? WorkerName => IsEnabled ? _self + WorkerSuffix : null;

    /// <summary>Answers the offers of other nodes until it is stopped.</summary>
    public async Task RunAsync(Func<string, SharedMembers?> findMembers, CancellationToken stop)
    {
        var options = new ResponderOptions
        {
            MaxConcurrency = OffersAtOnce,
            AcceptsSubject = subject => subject == _self,
            LeaveTimeout = TimeSpan.Zero,
        };
        var responder = await context.Node.StartResponderAsync<ReadOnlyMemory<byte>, string>(
            topic,
            (request, deadline) => AnswerAsync(request, findMembers, deadline).WaitAsync(deadline),
            options, stop).ConfigureAwait(false);
        await using (responder.ConfigureAwait(false))
        {
            await Task.Delay(Timeout.InfiniteTimeSpan, context.Time, stop).ConfigureAwait(false);
        }
    }

    /// <summary>Finds a reader for a message, or drops the message if there can be none.</summary>
    /// <returns>False if the message has to be tried again.</returns>
    public async Task<bool> PassAsync(
        string groupTopic, string filter, string id, Publication message, SharedMembers members,
        CancellationToken stop)
    {
        var group = SharedGroup.Of(filter).Name;
        var asked = ListWorkers();
        if (await OfferAsync(asked, filter, id, message, stop).ConfigureAwait(false) is { } outcome)
        {
            return outcome;
        }

        var areKnown = Absent?.AreKnown() != false;
        var reader = Absent?.FindReader(filter, message, IsAsked);

        // A worker without members is leaving, and a reader can have arrived during the offers.
        if (members.Count == 0 || members.HasReaderOf(message.Name)
            || !ListWorkers().All(worker => IsAsked(worker.Node)))
        {
            return false;
        }

        ReportAbsent(filter, message, reader);
        if (reader is not null || !areKnown)
        {
            await DelayRetryAsync(stop).ConfigureAwait(false);
            return false;
        }

        context.Reports.ReportSharedDropped(filter, message.Name);
        return true;

        bool IsAsked(string node) => asked.Any(worker => worker.Node == node);

        IReadOnlyList<GroupWorkerStatus> ListWorkers()
        {
            var listed = context.Node.Groups.Find(groupTopic, group)?.Workers ?? [];
            if (Absent is null || message.Qos == 0)
            {
                return listed;
            }

            var workers = Absent.AddSilent(listed, group, message.Name);
            var unjoined = Absent.ListNodesOfReaders(filter, message)
                .Select(node => new GroupWorkerStatus(node + WorkerSuffix, node, "", Buckets: 0));
            return [.. workers.UnionBy(unjoined, worker => worker.Node)];
        }
    }

    /// <summary>
    /// Returns true if a member has handled the message, false if it has to be tried again, and
    /// null if no member may read it.
    /// </summary>
    public async Task<bool?> OfferAsync(
        IEnumerable<GroupWorkerStatus> workers, string filter, string id, Publication message,
        CancellationToken stop)
    {
        var others = workers.Where(
            worker => worker.Node != _self && worker.Name == worker.Node + WorkerSuffix);
        var hasAskedAll = true;
        List<string> silent = [];
        foreach (var worker in others)
        {
            var offer = Offer.Of(filter, id, message);
            var answer =
                await AskAsync(worker.Node, offer, message.Payload, stop).ConfigureAwait(false);
            if (answer is not (Unreadable or Unreachable or Silent))
            {
                return answer == Handled;
            }

            hasAskedAll &= answer == Unreadable;
            if (answer == Silent)
            {
                silent.Add(worker.Node);
            }
        }

        if (hasAskedAll)
        {
            return null;
        }

        foreach (var node in silent)
        {
            context.Reports.ReportSharedWaiting(SharedWait.ForNode(filter, node), message.Name);
        }

        // This node's bucket is held up also if another node has found the absent client.
        ReportAbsent(filter, message, Absent?.FindReader(filter, message, isAsked: _ => true));
        return false;
    }

    private static bool IsTooLarge(GossipException error) =>
        error.Code is GossipErrorCodes.PayloadTooLarge or GossipErrorCodes.PayloadsTooMany;

    /// <summary>It has no deadline, because a member that stalls is disconnected.</summary>
    private static async Task<string> DeliverAsync(
        SharedMembers? members, string filter, Publication message)
    {
        var settled = new TaskCompletionSource<(ActiveSession, bool)>(
            TaskCreationOptions.RunContinuationsAsynchronously);
        if (members?.TryDeliver(filter, message, Settle) != true)
        {
            return Unreadable;
        }

        var (member, isHandled) = await settled.Task.ConfigureAwait(false);
        members.NoteSettled(member);
        return isHandled ? Handled : Returned;

        void Settle(ActiveSession session, bool result) => settled.TrySetResult((session, result));
    }

    private async Task<string> AnswerAsync(
        Message<ReadOnlyMemory<byte>> request, Func<string, SharedMembers?> findMembers,
        CancellationToken deadline)
    {
        var offer = JsonSerializer.Deserialize<Offer>(request.Headers[OfferHeader], Json)!;
        var answer = await TakeAsync(offer, request.Value, findMembers).ConfigureAwait(false);
        var mustWait = answer == Unreadable && MustWait(offer);
        if (mustWait || answer == Unreachable)
        {
            // The caller keeps the message, and asks the other nodes meanwhile.
            await DelayRetryAsync(deadline).ConfigureAwait(false);
            return Unreachable;
        }

        return answer;
    }

    /// <summary>The caller relies on this node to judge the clients that were connected here.
    /// </summary>
    private bool MustWait(Offer offer)
    {
        var message = offer.ToPublication(default);
        var areKnown = message.Qos == 0 || Absent?.AreKnown() != false;
        var reader = Absent?.FindReader(offer.Filter, message, isAsked: _ => true);
        ReportAbsent(offer.Filter, message, reader);
        return reader is not null || !areKnown;
    }

    private void ReportAbsent(string filter, Publication message, ClientKey? reader)
    {
        if (reader is not null)
        {
            context.Reports.ReportSharedWaiting(SharedWait.ForClient(filter, reader), message.Name);
        }
    }

    private async Task<string> TakeAsync(
        Offer offer, ReadOnlyMemory<byte> sent, Func<string, SharedMembers?> findMembers)
    {
        if (offer.IsByReference && findMembers(offer.Filter)?.HasReaderOf(offer.Name) != true)
        {
            return Unreadable;
        }

        var payload = offer.IsByReference
            ? await FindPayloadAsync(offer.Id).ConfigureAwait(false)
            : sent;
        if (payload is null)
        {
            return Unreachable;
        }

        var message = offer.ToPublication(payload.Value);
        var key = (offer.Filter, offer.Id);
        var delivery = _open.GetOrAdd(
            key, _ => new(() => DeliverAsync(findMembers(offer.Filter), offer.Filter, message)));
        var answer = await delivery.Value.ConfigureAwait(false);
        _open.TryRemove(new(key, delivery));
        return answer;
    }

    /// <summary>Returns null unless this node has the message in the listener's topic.</summary>
    private async Task<ReadOnlyMemory<byte>?> FindPayloadAsync(string id)
    {
        if (StoredMessageId.Parse(id) is not { } stored)
        {
            return null;
        }

        var payloads =
            await stored.ReadEntryAsync(context.Node, MessagesTopic, default).ConfigureAwait(false);
        return payloads.ElementAtOrDefault(stored.Index)?.Data;
    }

    private async Task<string> AskAsync(
        string node, Offer offer, ReadOnlyMemory<byte> payload, CancellationToken stop)
    {
        var text = JsonSerializer.Serialize(offer, Json);
        var options = new GossipRequestOptions
        {
            Subject = node,
            Headers = new Dictionary<string, string> { [OfferHeader] = text },
            Timeout = context.Options.SharedAckTimeout,
        };
        try
        {
            return await context.Node
                .RequestAsync<ReadOnlyMemory<byte>, string>(topic, payload, options, stop)
                .ConfigureAwait(false);
        }
        catch (Exception e) when (e is OperationCanceledException
            or GossipException { Code: GossipErrorCodes.RequestTimeout })
        {
            return Returned;
        }
        catch (GossipException e) when (IsTooLarge(e) && offer.CanBeSentByReference)
        {
            var reference = offer with { IsByReference = true };
            return await AskAsync(node, reference, default, stop).ConfigureAwait(false);
        }
        catch (GossipException e)
        {
            return await HandleFailureAsync(e, stop).ConfigureAwait(false);
        }
    }

    private async Task<string> HandleFailureAsync(GossipException error, CancellationToken stop)
    {
        if (error.Code is not (GossipErrorCodes.Stopped or GossipErrorCodes.ResponderStopped
            or GossipErrorCodes.NoResponder))
        {
            context.Reports.ReportFailure(Work, error);
        }

        if (IsTooLarge(error))
        {
            // No attempt can succeed, and one such message must not block the subscription forever.
            return Unreadable;
        }

        await DelayRetryAsync(stop).ConfigureAwait(false);
        return error.Code == GossipErrorCodes.NoResponder ? Silent : Returned;
    }

    private async Task DelayRetryAsync(CancellationToken stop) =>
        await Task.Delay(RetryDelay, context.Time, stop)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private sealed record Offer(
        string Filter, string Id, string Name, Dictionary<string, string> Headers, bool IsRetained,
        DateTimeOffset? ExpiresAt)
    {
        /// <summary>Set if the payload does not fit the request, so the recipient reads its own.
        /// </summary>
        public bool IsByReference { get; init; }

        /// <summary>A message with QoS 0 may be in the memory topic, and may be dropped.</summary>
        [JsonIgnore]
        public bool CanBeSentByReference => !IsByReference && Publication.QosIn(Headers) > 0;

        public static Offer Of(string filter, string id, Publication message)
        {
            var headers = new Dictionary<string, string>(message.Headers)
            {
                [MqttHeaders.Qos] = message.Qos.ToString(CultureInfo.InvariantCulture),
            };
            return new(filter, id, message.Name, headers, message.IsRetained, message.ExpiresAt);
        }

        public Publication ToPublication(ReadOnlyMemory<byte> payload) =>
            new(Name, payload, Headers) { IsRetained = IsRetained, ExpiresAt = ExpiresAt };
    }
}
