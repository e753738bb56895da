using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Features.Requests;

/// <summary>Calls an application's handler, and turns whatever happens into an answer.</summary>
internal abstract partial class RequestHandler
{
    public abstract string RequestType { get; }

    /// <summary>Whether the handler takes requests of a type; null stands for untyped ones.
    /// </summary>
    public abstract bool Takes(string? type);

    /// <summary>Never throws.</summary>
    /// <param name="request">The request.</param>
    /// <param name="left">The time until its deadline.</param>
    /// <param name="stop">Is canceled at the deadline, or when the responder gives up.</param>
    public abstract Task<RequestAnswer> AnswerAsync(
        ChannelMessage request, TimeSpan left, CancellationToken stop);

    [LoggerMessage(1200, LogLevel.Error,
        "The responder of topic '{topic}' has failed on request {id}. The caller gets an error.")]
    private static partial void LogFailed(ILogger logger, TopicName topic, string id, Exception e);

    internal sealed class Of<TRequest, TReply> : RequestHandler
        where TRequest : notnull
        where TReply : notnull
    {
        private readonly RequestParts _parts;
        private readonly Func<Message<TRequest>, CancellationToken, Task<TReply>> _respond;
        private readonly TypeSelection _types;

        /// <exception cref="GossipException">message-type-unknown.</exception>
        public Of(
            RequestParts parts, Func<Message<TRequest>, CancellationToken, Task<TReply>> respond)
        {
            ArgumentNullException.ThrowIfNull(respond);
            var reader = new MessageReader<TRequest>(parts.Types);
            reader.ThrowIfSelectsNothing();
            new MessageReader<TReply>(parts.Types).ThrowIfSelectsNothing();
            (_parts, _respond, _types) = (parts, respond, reader.SelectedTypes());
        }

        /// <inheritdoc cref="ResponderOptions.IsRelay"/>
        public bool IsRelay { get; init; }

        public override string RequestType => typeof(TRequest).Name;

        public override bool Takes(string? type) => _types.Includes(type);

        public override async Task<RequestAnswer> AnswerAsync(
            ChannelMessage request, TimeSpan left, CancellationToken stop)
        {
            var topic = request.Channel.Topic.Name;
            using var span = MessageTracing.IsOn
                ? MessageTracing.StartProcess(topic.Value, [request.Content], request.Id)
                : null;
            Message<TRequest>? message = null;
            try
            {
                var deadline = _parts.Context.Clock.Time.GetUtcNow() + left;
                message = request.Read<TRequest>(_parts.Types, "The request", deadline);
                var reply = await _respond(message, stop).ConfigureAwait(false)
                    ?? throw new InvalidOperationException("A responder must not return null.");
                var content = _parts.Serialize(reply, PublishOptions.Default);
                return new(EnvelopeKind.Reply, content, RequestCounters.Replied);
            }
#pragma warning disable CA1031 // Not swallowed: the caller gets it.
            catch (Exception e)
#pragma warning restore CA1031
            {
                MessageTracing.Fail(span, e);
                return message is null
                    ? RequestAnswer.Failure(GossipErrorCodes.MessageUnreadable, e.Message)
                    : Explain(e, request, stop);
            }
        }

        private RequestAnswer Explain(Exception e, ChannelMessage request, CancellationToken stop)
        {
            var topic = request.Channel.Topic.Name;

            // The failure of a nested request has text that this caller may not be allowed to see.
            if (e is ResponderException { Code: not GossipErrorCodes.ResponderFailed } own)
            {
                if (!IsRelay && RequestErrors.IsReserved(own.Code))
                {
                    _parts.Warnings.WarnOfReservedCode(topic, typeof(TRequest), own.Code);
                }

                return RequestAnswer.Error(own.Code, own.Message);
            }

            if (e is OperationCanceledException && stop.IsCancellationRequested)
            {
                return RequestAnswer.Failure(
                    GossipErrorCodes.RequestTimeout,
                    "The responder has started the request, but has not finished it in time.");
            }

            // The text can contain secrets. Only cluster members can ask in a public topic.
            LogFailed(_parts.Context.Logger, topic, request.Id, e);
            return RequestAnswer.Error(
                GossipErrorCodes.ResponderFailed,
                $"The responder on node {_parts.Context.Self.Did} has thrown {e.GetType().Name}"
                + (topic.IsPublic ? $": {e.Message}" : ". The details are in that node's log."));
        }
    }
}

/// <summary>What a responder sends back for a request.</summary>
/// <param name="Kind">The kind of message.</param>
/// <param name="Content">The reply or the error.</param>
/// <param name="Outcome">The label under which it is counted.</param>
internal sealed record RequestAnswer(EnvelopeKind Kind, Payload? Content, string Outcome)
{
    public static RequestAnswer Decline { get; } = new(EnvelopeKind.Decline, null, "declined");

    public static RequestAnswer Error(string code, string text) =>
        new(EnvelopeKind.Error, RequestErrors.Write(code, text), GossipErrorCodes.ResponderFailed);

    public static RequestAnswer Failure(string code, string text) =>
        new(EnvelopeKind.Failure, RequestErrors.Write(code, text), code);
}
