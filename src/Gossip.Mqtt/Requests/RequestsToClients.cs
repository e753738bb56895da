using System.Buffers;
using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Protocol;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Topics;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Requests;

/// <summary>
/// The listener's responder. It passes each request of its topic to one connection that subscribes
/// to the request's name, and returns what that connection replies. Thread-safe.
/// </summary>
internal sealed class RequestsToClients(ListenerContext context, string topic, LiveReader live)
{
    private const int SecretBytes = 16;

    /// <summary>The sessions are saved afterwards, within the time that the host allows.</summary>
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(1);

    /// <summary>The requests that wait for a reply, by their response topics.</summary>
    private readonly ConcurrentDictionary<string, Call> _calls = new();

    private volatile IAsyncDisposable? _responder;

    public OpenRequests Open { get; } = new();

    /// <summary>Starts the responder, which needs room for another topic on the node.</summary>
    public async Task EnsureStartedAsync(CancellationToken stop)
    {
        if (_responder is not null)
        {
            return;
        }

        var options = RequestRelays.Mark(new()
        {
            MaxConcurrency = OpenRequests.TotalMax,
            AcceptsSubject = subject => FindRecipients(subject).Any(),
            LeaveTimeout = LeaveTimeout,
        });

        // Unlike bytes, an object can be a Payload, which has headers.
        _responder = await context.Node
            .StartResponderAsync<ReadOnlyMemory<byte>, object>(topic, AskAsync, options, stop)
            .ConfigureAwait(false);
    }

    /// <summary>Declines new requests, and gives the clients a moment for the open ones.</summary>
    public ValueTask StopAsync() => _responder?.DisposeAsync() ?? default;

    /// <summary>
    /// Takes a message to one of the <see cref="ReplyNames"/>. Returns false if it is late or
    /// repeated, or if the request was not sent to this connection.
    /// </summary>
    public bool TryTakeReply(ActiveSession session, MqttPublishPacket reply, int packetBytes)
    {
        if (_calls.GetValueOrDefault(reply.Topic) is not { } call || call.Session != session)
        {
            return false;
        }

        var rules = session.Terms.Publishing;
        var error = rules.IsTooLarge(reply, packetBytes)
            ? new ResponderException(
                GossipErrorCodes.PayloadTooLarge,
                $"The reply of the MQTT client '{session.Terms.Client}' was refused. "
                + rules.TooLarge)
            : ErrorProperties.Read(reply);
        return call.Answer.TrySetResult(error is null ? ToPayload(reply, session) : error);
    }

    private static Payload ToPayload(MqttPublishPacket reply, ActiveSession session) =>
        new(reply.Payload.ToArray(), [.. ClientMessage.HeadersOf(reply, session.Terms.Client)]);

    private static bool MayGet(ActiveSession session, string name) =>
        session is { Terms.Format.IsVersion5: true, Control.CloseReason: null }
        && session.Terms.Reading.Allows(name);

    private static Publication ToPublication(
        Message<ReadOnlyMemory<byte>> request, string name, byte[] secret)
    {
        var headers = new Dictionary<string, string>(request.Headers)
        {
            [MqttHeaders.Qos] = "0",
            [MqttHeaders.ResponseTopic] = ReplyNames.Of(secret),
            [MqttHeaders.CorrelationData] = Convert.ToBase64String(secret),
        };
        return new(name, request.Value, headers) { ExpiresAt = request.ExpiresAt };
    }

    private static async Task<object> ExchangeAsync(
        Call call, Outbound request, CancellationToken deadline)
    {
        var session = call.Session;
        using var stop =
            CancellationTokenSource.CreateLinkedTokenSource(deadline, session.Control.Closing);
        try
        {
            return await session.Direct.SendAsync(request, stop.Token).ConfigureAwait(false)
                ? await call.Answer.Task.WaitAsync(stop.Token).ConfigureAwait(false)
                : new ResponderException(
                    GossipErrorCodes.PayloadTooLarge,
                    "The request was not sent, because it exceeds the maximum packet size of the "
                    + $"MQTT client '{session.Terms.Client}'.");
        }
        catch (OperationCanceledException) when (!deadline.IsCancellationRequested)
        {
            // A client can reply and disconnect at once.
            call.Answer.TrySetResult(new ResponderException(
                GossipErrorCodes.ResponderStopped,
                $"The connection of the MQTT client '{session.Terms.Client}' has ended before it "
                + "replied. It may have received the request."));
            return await call.Answer.Task.ConfigureAwait(false);
        }
    }

    private IEnumerable<Recipient> FindRecipients(string? subject) =>
        subject is null || MqttNames.FromSubject(subject) is not { } name ? [] :
        from session in live.FindSubscribers(name)
        where MayGet(session, name)
        let subscription = session.State.Subscriptions.FindForRequest(name)
        where subscription is not null
        select new Recipient(session, subscription, name);

    /// <summary>Counts the request as open for the connection that it returns.</summary>
    private Recipient Assign(string? subject)
    {
        var recipient = FindRecipients(subject).MinBy(found => Open.CountOf(found.Session))
            ?? throw new ResponderException(
                GossipErrorCodes.NoResponder,
                "The MQTT client has just disconnected or unsubscribed, so the request was not "
                + "sent.");
        return Open.TryAdd(recipient.Session) ? recipient : throw new ResponderException(
            GossipErrorCodes.ResponderBusy,
            $"The request was not sent, because the MQTT client '{recipient.Session.Terms.Client}' "
            + $"has too many unanswered ones. {OpenRequests.Limits}");
    }

    private async Task<object> AskAsync(
        Message<ReadOnlyMemory<byte>> request, CancellationToken deadline)
    {
        var (session, subscription, name) = Assign(request.Subject);
        var secret = NodeRandom.NextBytes(SecretBytes);
        var replyName = ReplyNames.Of(secret);
        var call = _calls[replyName] = new(session);
        try
        {
            var message = ToPublication(request, name, secret);
            var outbound = new Outbound(message, SubscriptionList.Apply(subscription, message));
            var answer = await ExchangeAsync(call, outbound, deadline).ConfigureAwait(false);
            return answer is ResponderException error ? throw error : answer;
        }
        finally
        {
            _calls.TryRemove(replyName, out _);
            Open.Remove(session);
        }
    }

    private sealed record Recipient(
        ActiveSession Session, ClientSubscription Subscription, string Name);

    private sealed record Call(ActiveSession Session)
    {
        /// <summary>
        /// A <see cref="Payload"/> or a <see cref="ResponderException"/>. A faulted task would
        /// raise an unobserved exception if the call had just timed out.
        /// </summary>
        public TaskCompletionSource<object> Answer { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
