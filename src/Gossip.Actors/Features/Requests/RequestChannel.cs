using System.Collections.Immutable;
using System.Globalization;
using System.Runtime.CompilerServices;

namespace Gossip.Actors.Features.Requests;

/// <summary>
/// Transfers the requests and replies of a topic: directly where possible, and otherwise through a
/// memory topic. It passes each message to this node's caller or to its responders. Thread-safe.
/// </summary>
internal sealed class RequestChannel : IDirectRecipient
{
    /// <summary>Names the caller's process in the copy of a probe in the memory topic.</summary>
    private const string InstanceHeader = "instance";

    /// <summary>Direct probes and requests that wait for the responders' selection.</summary>
    private readonly RequestQueue _unselected = new();

    /// <summary>The time of the last probe on each route, by which its copy is known.</summary>
    private readonly ConditionalWeakTable<IDirectRoute, StrongBox<long>> _lastProbes = [];
    private readonly LocalRoute _local;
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
        _local = new(parts.Context.Self.Did, this);
        Caller = new(parts, this);
        parts.Routes.SetRecipient(messages.Id, this);
        var reading = new Job(
            "requests", $"The node cannot read the requests of topic '{topic.Name}'", ReadAsync)
        {
            Topic = topic.Name.Value,
            EndsOn = _ => IsClosed,
            IsExpected = _ => parts.Topics.IsStopped(messages.Id),
            Finish = Job.Step(() =>
            {
                parts.Routes.RemoveRecipient(messages.Id, this);
                Caller.FailAll();
                forget(this);
            }),
        };
        Ended = parts.Jobs.Start(reading, topic.Left, messages.Left).Ended;
        parts.Jobs.Start(
            reading with { Owner = "selection", Run = SelectAsync, Finish = null },
            topic.Left, messages.Left);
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

    /// <summary>Sends a message on a route or, if that is null, through the memory topic.</summary>
    /// <exception cref="GossipException">topic-…, stopped.</exception>
    public Task SendAsync(
        IDirectRoute? route, Envelope envelope, Payload? content, CancellationToken stop)
    {
        if (route is null)
        {
            return PublishAsync(envelope.Wrap(content), stop);
        }

        route.Send(envelope.Wrap(content));
        return Task.CompletedTask;
    }

    /// <summary>Sends a message to all callers, including those that may reconnect.</summary>
    /// <exception cref="GossipException">topic-…, stopped.</exception>
    public Task BroadcastAsync(Envelope envelope, Payload? content)
    {
        var message = envelope.Wrap(content);
        SendDirectly(message, _parts.Routes.In(_messages.Id));
        return PublishAsync(message, default);
    }

    /// <summary>A probe uses both ways, because a relay may lead to further responders.</summary>
    /// <exception cref="GossipException">topic-…, stopped.</exception>
    public Task SendProbeAsync(Envelope envelope, Payload content, CancellationToken stop)
    {
        var probe = envelope.Wrap(content);
        SendDirectly(probe, _parts.Routes.In(_messages.Id).Where(route => route.IsConnected));
        var headers = probe.Headers.Add(new(InstanceHeader, $"{_parts.Context.Self.Instance:x}"));
        return PublishAsync(probe with { Headers = headers }, stop);
    }

    public void NoteLoss() => Caller.NoteLoss();

    public void Receive(Payload message, IDirectRoute sender)
    {
        if (!_parts.Access.MayTakePart(Topic, sender.Node)
            || Envelope.Of(message) is not { } envelope)
        {
            return;
        }

        var now = _parts.Context.Now.UnixMilliseconds;
        ChannelMessage received = new(this, envelope, message, sender.Node, now) { Route = sender };
        if (!envelope.IsFromCaller)
        {
            Caller.Receive(received);
        }
        else if (envelope.Kind == EnvelopeKind.Probe)
        {
            ReceiveProbe(received, sender);
        }
        else if (_responders.Find(own => own.NumberIn(this) == envelope.To) is { } responder)
        {
            ReceiveRequest(received, responder);
        }
    }

    private void ReceiveProbe(ChannelMessage probe, IDirectRoute sender)
    {
        _lastProbes.AddOrUpdate(sender, new(probe.Envelope.Call));
        if (!_responders.IsEmpty && !_unselected.TryAdd(probe))
        {
            _parts.Warnings.WarnOfDroppedProbes(Topic.Name);
        }
    }

    /// <summary>Neither call throws, and only a notice can remain unfinished.</summary>
    private void ReceiveRequest(ChannelMessage request, Responder responder)
    {
        if (!responder.SelectsBySubject)
        {
            _ = responder.ReceiveAsync(request);
        }
        else if (!_unselected.TryAdd(request))
        {
            _ = responder.RefuseAsync(request);
        }
    }

    private void SendDirectly(Payload message, IEnumerable<DirectRoute> routes)
    {
        _local.Send(message);
        foreach (var route in routes)
        {
            route.Send(message);
        }
    }

    /// <summary>
    /// Publishes a message as it is. The outgoing pipeline would give it a span of its own, and
    /// inside a group's handler an id that makes a second run look like a repetition.
    /// </summary>
    private async Task PublishAsync(Payload message, CancellationToken stop) =>
        await _parts.Publisher.PublishAsync(_messages.Id, [message], PublishOptions.Default, stop)
            .ConfigureAwait(false);

    /// <summary>AcceptsSubject is the application's code, and must not delay a session.</summary>
    private async Task SelectAsync(CancellationToken stop)
    {
        using var closing = stop.Register(_unselected.Close);
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        while (await _unselected.NextAsync().ConfigureAwait(false) is { } message)
        {
            await DispatchAsync(message).ConfigureAwait(false);
        }
    }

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

            var header = entry.Entry.Header;
            var message =
                new ChannelMessage(this, envelope, messages[index], header.Log.Author, header.Time)
                {
                    Entry = entry.Entry.Id,
                    Index = index,
                };
            var route = envelope.Kind == EnvelopeKind.Probe ? FindRouteToCaller(message) : null;
            if (route is not null)
            {
                if (_lastProbes.TryGetValue(route, out var last) && envelope.Call <= last.Value)
                {
                    continue;
                }

                // The route is either new or has failed silently, so the answer takes both ways.
                await DispatchAsync(message.CopyFor(route)).ConfigureAwait(false);
            }

            _hasCallSinceReport |= envelope.IsFromCaller;
            await DispatchAsync(message).ConfigureAwait(false);
        }
    }

    private async Task DispatchAsync(ChannelMessage message)
    {
        if (!message.Envelope.IsFromCaller)
        {
            Caller.Receive(message);
            return;
        }

        foreach (var responder in _responders)
        {
            await responder.ReceiveAsync(message).ConfigureAwait(false);
        }
    }

    private IDirectRoute? FindRouteToCaller(ChannelMessage probe)
    {
        var header = probe.Content.HeaderOf(InstanceHeader);
        if (!ulong.TryParse(header, NumberStyles.AllowHexSpecifier, null, out var instance))
        {
            return null;
        }

        var self = _parts.Context.Self;
        IDirectRoute? route = (probe.Author, instance) == (self.Did, self.Instance)
            ? _local
            : _parts.Routes.Find(_messages.Id, probe.Author, instance);
        return route is { IsConnected: true } ? route : null;
    }
}
