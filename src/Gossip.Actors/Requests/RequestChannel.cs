using System.Collections.Immutable;
using Gossip.Actors.Protocol;
using Gossip.Actors.Runtime;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Requests;

/// <summary>
/// The memory topic that holds the requests and replies of another topic. One job reads it, and
/// passes each message to this node's caller or to one of its responders. Thread-safe.
/// </summary>
internal sealed class RequestChannel
{
    private readonly RequestParts _parts;
    private readonly JoinedTopic _messages;
    private readonly TopicReader _reader;
    private ImmutableList<Responder> _responders = [];
    private long _position;
    private bool _hasUnreportedLoss;
    private bool _hasCallSinceReport;

    /// <param name="parts">The node.</param>
    /// <param name="topic">The topic that the application names.</param>
    /// <param name="messages">Its companion, which is joined.</param>
    /// <param name="forget">Is called when the channel has ended.</param>
    public RequestChannel(
        RequestParts parts, JoinedTopic topic, JoinedTopic messages, Action<RequestChannel> forget)
    {
        (_parts, Topic, _messages) = (parts, topic, messages);
        _reader = parts.Incoming.ReaderOf(messages.Name);
        _position = _reader.Newest;
        Caller = new(parts, this);
        var reading = new Job(
            "requests", $"The node cannot read the requests of topic '{topic.Name}'", ReadAsync)
        {
            Topic = topic.Name.Value,
            Area = ProblemArea.Consumer,
            EndsOn = _ => IsClosed,
            IsExpected = _ => parts.Topics.IsStopped(messages.Id),
            Finish = Job.Step(() =>
            {
                Caller.FailAll();
                forget(this);
            }),
        };
        Ended = parts.Jobs.Start(reading, topic.Left, messages.Left).Ended;
    }

    public JoinedTopic Topic { get; }

    public Caller Caller { get; }

    /// <summary>Completes when either topic is left, or the node stops.</summary>
    public Task Ended { get; }

    public bool IsClosed =>
        Topic.Left.IsCancellationRequested || _messages.Left.IsCancellationRequested;

    /// <inheritdoc cref="ResponderOptions.FindDrainTime"/>
    public TimeSpan? DrainTime => _responders.Min(own => own.DrainTime);

    public void Attach(Responder responder) => ImmutableInterlocked.Update(
        ref _responders, all => all.Contains(responder) ? all : all.Add(responder));

    public void Detach(Responder responder) =>
        ImmutableInterlocked.Update(ref _responders, all => all.Remove(responder));

    /// <summary>Whether a responder belongs to this node, and is on standby.</summary>
    public bool IsOnStandby(ResponderId id) => id.Node == _parts.Context.Self.Did
        && _responders.Exists(own => own.IsOnStandby && own.NumberIn(this) == id.Number);

    /// <summary>
    /// Publishes a message as it is. The outgoing pipeline would give it a span of its own, and
    /// inside a group's handler an id that makes a second run look like a repetition.
    /// </summary>
    /// <exception cref="GossipException">topic-…, stopped.</exception>
    public async Task SendAsync(Envelope envelope, Payload? content, CancellationToken stop) =>
        await _parts.Publisher
            .PublishAsync(_messages.Id, [envelope.Wrap(content)], PublishOptions.Default, stop)
            .ConfigureAwait(false);

    private async Task ReadAsync(CancellationToken stop)
    {
        using var progress = new ReaderProgress(ReaderKind.Reader) { Cancellation = stop };
        try
        {
            await foreach (var entry in _reader
                .FollowAsync(_messages.Name, _position, progress, stop).ConfigureAwait(false))
            {
                _position = entry.Position;
                await DispatchAsync(entry).ConfigureAwait(false);
                await ReportLossIfNeededAsync().ConfigureAwait(false);
            }
        }
        finally
        {
            // The position may be the cause of the failure.
            _position = Math.Max(_position, _reader.Newest);
            Caller.NoteLoss();
        }
    }

    /// <summary>
    /// A caller cannot see that a responder has missed its request. Notices count toward the quota
    /// too, so without a call in between, one must not cause the next.
    /// </summary>
    private Task ReportLossIfNeededAsync()
    {
        if (!_hasUnreportedLoss || !_hasCallSinceReport)
        {
            return Task.CompletedTask;
        }

        (_hasUnreportedLoss, _hasCallSinceReport) = (false, false);
        return Task.WhenAll(_responders.Select(own => own.SendNoticeAsync(this, Obstacle.Loss)));
    }

    private async ValueTask DispatchAsync(DeliveredEntry entry)
    {
        if (entry.Missed is not null)
        {
            Caller.NoteLoss();

            // No request is addressed to a responder before its first offer.
            _hasUnreportedLoss |= _responders.Exists(own => own.HasOfferedIn(this));
        }

        if (!_parts.Access.MayTakePart(Topic, entry.Entry.Header.Log.Author))
        {
            return;
        }

        var messages = entry.Payloads;
        for (var index = 0; index < messages.Length; index++)
        {
            if (Envelope.Of(messages[index]) is not { } envelope)
            {
                continue;
            }

            var message = new ChannelMessage(this, envelope, messages[index], entry, index);
            if (envelope.Kind is not (EnvelopeKind.Probe or EnvelopeKind.Request))
            {
                Caller.Receive(message);
                continue;
            }

            _hasCallSinceReport = true;
            foreach (var responder in _responders)
            {
                await responder.ReceiveAsync(message).ConfigureAwait(false);
            }
        }
    }
}
