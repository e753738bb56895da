using Gossip.Actors;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Telemetry;
using Gossip.Mqtt.Wire;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Requests;

/// <summary>
/// Passes the requests of clients to the responders of <see cref="MqttOptions.RequestTopics"/>.
/// A reply goes only to the connection that has asked, whatever its response topic is. Thread-safe.
/// </summary>
internal sealed class RequestsFromClients(ListenerContext context)
{
    /// <summary>A client's long message expiry must not keep a request in memory for hours.
    /// </summary>
    private static readonly TimeSpan TimeoutMax = TimeSpan.FromMinutes(1);

    private readonly RequestRoutes _routes = new(context.Options.RequestTopics);

    public OpenRequests Open { get; } = new();

    public bool IsRequest(MqttPublishPacket packet) =>
        packet.ResponseTopic is { Length: > 0 } && _routes.FindTopic(packet.Topic) is not null;

    /// <summary>Starts a request, and returns the reason with which to acknowledge it.</summary>
    public Reason Start(ActiveSession session, MqttPublishPacket packet, ClientMessage request)
    {
        if (FindReplyFields(session, packet.ResponseTopic) is not { } fields)
        {
            return Refuse(
                session, Reason.NotAuthorized,
                "Its request is dropped, because it does not subscribe to the response topic "
                + $"'{MqttLog.Printable(packet.ResponseTopic)}', or may not read it.");
        }

        if (!Open.TryAdd(session))
        {
            return Refuse(
                session, Reason.QuotaExceeded,
                $"Its request is dropped, because too many are unanswered. {OpenRequests.Limits}");
        }

        var address =
            new ReplyAddress(session, packet.ResponseTopic, packet.CorrelationData, fields);
        _ = AnswerAsync(address, request);
        return Reason.Success;
    }

    /// <summary>Returns null if the client would not get a message with that name.</summary>
    private static PublishFields? FindReplyFields(ActiveSession session, string name)
    {
        if (!session.Terms.Reading.Allows(name))
        {
            return null;
        }

        var reply = ToPublication(name, default, new());
        using var scope = session.Gate.EnterScope();
        return session.State.Subscriptions.Match(reply);
    }

    private static Publication ToPublication(
        string name, ReadOnlyMemory<byte> payload, MqttPublishPacket properties) =>
        new(name, payload, ClientMessage.HeadersOf(properties));

    private static GossipRequestOptions OptionsOf(ClientMessage request)
    {
        var message = request.ToWrite(MqttPartitioning.None).Message;
        var options =
            new GossipRequestOptions { Subject = message.Subject, Headers = message.Headers };
        return request.TimeToLive is { } expiry
            ? options with { Timeout = expiry < TimeoutMax ? expiry : TimeoutMax }
            : options;
    }

    private static Task<bool> TrySendAsync(ReplyAddress address, Answer answer)
    {
        var properties = new MqttPublishPacket
        {
            CorrelationData = address.Correlation,
            ContentType = answer.ContentType,
            UserProperties = answer.Error,
        };
        var reply = ToPublication(address.Name, answer.Payload, properties);
        var session = address.Session;
        return session.Direct.SendAsync(new(reply, address.Fields), session.Control.Closing);
    }

    private Reason Refuse(ActiveSession session, Reason reason, string detail)
    {
        context.Reports.ReportRefusal(session.Control.Client, reason, detail);
        return reason;
    }

    /// <summary>The request stays open until its reply is written, which bounds unread ones.
    /// </summary>
    private async Task AnswerAsync(ReplyAddress address, ClientMessage request)
    {
        try
        {
            var answer = await AskAsync(address.Session, request).ConfigureAwait(false);
            if (!await TrySendAsync(address, answer).ConfigureAwait(false))
            {
                var error = Answer.Failure(
                    GossipErrorCodes.PayloadTooLarge, "The reply exceeds the maximum packet size.");
                await TrySendAsync(address, error).ConfigureAwait(false);
            }
        }
        catch (Exception e)
        {
            address.Session.Control.Fail(e);
        }
        finally
        {
            Open.Remove(address.Session);
        }
    }

    private async Task<Answer> AskAsync(ActiveSession session, ClientMessage request)
    {
        try
        {
            // The request was acknowledged, so it goes on if the client disconnects.
            var reply = await context.Node
                .RequestMessageAsync<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>(
                    _routes.FindTopic(request.Name)!, request.Payload, OptionsOf(request),
                    CancellationToken.None)
                .ConfigureAwait(false);
            return new(reply.Value, null)
            {
                ContentType = reply.Headers.GetValueOrDefault(MessageTypes.ContentType),
            };
        }
        catch (GossipException e) when (IsMeantForClient(e))
        {
            return Answer.Failure(e.Code, e.Message);
        }
        catch (Exception e) when (e is GossipException or ArgumentException)
        {
            // The text names nodes, and can contain that of any exception in the application.
            Refuse(session, Reason.ServerBusy, $"Its request has failed. {e.Message}");
            return Answer.Failure(
                (e as GossipException)?.Code ?? GossipErrorCodes.OptionsInvalid,
                "The request has failed. The server's log has the details.");
        }

        static bool IsMeantForClient(GossipException e) =>
            e is ResponderException { Code: not GossipErrorCodes.ResponderFailed }
                or { Code: GossipErrorCodes.MessageUnreadable };
    }

    private sealed record ReplyAddress(
        ActiveSession Session, string Name, byte[]? Correlation, PublishFields Fields);

    private sealed record Answer(ReadOnlyMemory<byte> Payload, List<MqttUserProperty>? Error)
    {
        public string? ContentType { get; init; }

        public static Answer Failure(string code, string message) =>
            new(default, ErrorProperties.Write(code, message));
    }
}
