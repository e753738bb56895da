using System.Collections.Immutable;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;

namespace Gossip.Mqtt.Connections;

/// <summary>Makes both sides of a bridge that has connected end with the newer values.</summary>
/// <remarks>
/// A bridge subscribes, and then publishes all of its retained messages, whatever their age. Such a
/// copy loses to a write that the bridge is not known to have received. If the copy wins, but has
/// crossed an older value on its way to the bridge, it is sent back. The session's lock guards all
/// state.
/// </remarks>
internal sealed class BridgeReturn(
    ListenerContext context, ListenerTopic topic, MessageStore messages, LiveReader live,
    ExchangeStore exchanges, ActiveSession session, BridgeReplay replay)
{
    /// <summary>The headers of a value that is sent back, which No Local must not stop.</summary>
    private static readonly ImmutableDictionary<string, string> WithoutPublisher =
        ImmutableDictionary<string, string>.Empty.Add(MqttHeaders.Qos, "1");

    private readonly long _start = context.Time.GetTimestamp();
    private readonly BridgeProgress _progress = new(session.Terms.KeepAlive);

    /// <summary>The names of the values that were sent during the replay.</summary>
    private readonly HashSet<string> _sent = [];

    /// <summary>The names whose value may differ, and whether a copy has lost to it.</summary>
    private readonly Dictionary<string, bool> _doubted = [];

    /// <summary>The retained messages of the replay that are being stored.</summary>
    private readonly List<PendingWrite> _storing = [];

    private Task<ResolvedStart?>? _received;
    private bool _isStoring;
    private bool _isCorrecting;

    private bool IsReplayStored => replay.IsOver && _storing.Count == 0;

    private TimeSpan Now => context.Time.GetElapsedTime(_start);

    /// <summary>Follows the time until the connection closes. It never fails.</summary>
    public async Task RunAsync()
    {
        var closing = session.Control.Closing;
        while (true)
        {
            await Task.Delay(context.Options.BridgeInterval, context.Time, closing)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (closing.IsCancellationRequested)
            {
                return;
            }

            EndInterval();
            AdvanceCursor();
        }
    }

    public void NoteAnyPacket()
    {
        using var scope = session.Gate.EnterScope();
        replay.NoteAnyPacket();
    }

    /// <summary>Keeps the copies in a batch from replacing values. Subscribers still get them.
    /// </summary>
    public async Task ProtectValuesAsync(List<PendingWrite> writes, CancellationToken stop)
    {
        foreach (var copy in BeginStoring(writes))
        {
            await ProtectValueAsync(copy, stop).ConfigureAwait(false);
        }
    }

    public void NoteStored()
    {
        using var scope = session.Gate.EnterScope();
        foreach (var write in _storing)
        {
            if (write.HasLost || _sent.Contains(write.Message.Name))
            {
                Doubt(write.Message.Name, write.HasLost);
            }
        }

        _storing.Clear();
        _isStoring = false;
    }

    /// <summary>Call it with the session's lock.</summary>
    public void NoteSent(Outbound sent)
    {
        var message = sent.Message;
        if (!message.IsRetained)
        {
            return;
        }

        if (sent.Fields.Qos == 0)
        {
            _progress.NoteSentWithQos0(Now);
        }

        if (!IsReplayStored)
        {
            _sent.Add(message.Name);
        }

        if (replay.Includes(message.Name) && !ReferenceEquals(message.Headers, WithoutPublisher))
        {
            Doubt(message.Name, hasLost: false);
        }
    }

    /// <summary>
    /// Queues the current values that the bridge may lack. Only the sender calls it, so that no
    /// newer value is sent between the read and the queuing.
    /// </summary>
    public async Task QueueCorrectionsAsync(CancellationToken stop)
    {
        List<Publication> corrections = [];
        foreach (var (name, hasLost) in BeginCorrecting())
        {
            if (await FindCorrectionAsync(name, hasLost, stop).ConfigureAwait(false) is { } value)
            {
                corrections.Add(value);
            }
        }

        using var scope = session.Gate.EnterScope();
        session.State.AddCorrections(corrections);
        _isCorrecting = false;
    }

    /// <summary>Updates what the session's next record says that the bridge has received.</summary>
    public void AdvanceCursor()
    {
        var place = live.Place;
        using var scope = session.Gate.EnterScope();
        var state = session.State;
        if (state.IsClosed || session.Control.WaitingSince is not null)
        {
            return;
        }

        var owesValues = !replay.IsComplete || _storing.Count > 0 || _doubted.Count > 0
            || _isCorrecting || state.OwesValues;
        var progress = owesValues ? null : state.Progress(place);
        _progress.Advance(progress, Now - session.Control.Silence);
        session.BridgeCursor = _progress.Received?.Cursor ?? session.BridgeCursor;
    }

    private void EndInterval()
    {
        using var scope = session.Gate.EnterScope();
        if (!replay.IsOver)
        {
            replay.EndInterval(
                _isStoring || session.Control.Reader != ConnectionControl.ReaderState.Idle);
            session.Wake();
        }
        else if (IsReplayStored)
        {
            _sent.Clear();
        }
    }

    /// <summary>Returns the writes that may be copies.</summary>
    private List<PendingWrite> BeginStoring(List<PendingWrite> writes)
    {
        using var scope = session.Gate.EnterScope();
        _isStoring = true;
        if (replay.IsOver)
        {
            return [];
        }

        replay.NoteSubscribeOrPublish();
        List<PendingWrite> copies = [];
        foreach (var write in writes.Where(write => write.Message.IsRetained))
        {
            _storing.Add(write);
            if (replay.NoteRetained(write.Message))
            {
                copies.Add(write);
            }
        }

        return copies;
    }

    private async Task ProtectValueAsync(PendingWrite copy, CancellationToken stop)
    {
        var (values, name) = (topic.Values, copy.Message.Name);
        var winner = await values.Winners().GetWinningWriteAsync(name, stop).ConfigureAwait(false);
        if (winner is null || IsOwn(winner.Headers))
        {
            return;
        }

        var current = await values.GetAsync(name, stop).ConfigureAwait(false);
        if (current?.Value.Span.SequenceEqual(copy.Message.Payload.Span) == true)
        {
            // The copy lacks the value's properties and expiry, and can have a lower QoS.
            copy.DropKey();
            return;
        }

        // The bridge is never told of an expiry, so it still has the value.
        var hasExpired = current is null && !winner.IsDeletion;
        var isKnown = winner.Headers.ContainsKey(MqttHeaders.Copied)
            || await WasReceivedAsync(winner, stop).ConfigureAwait(false);
        if (hasExpired || !isKnown)
        {
            copy.LoseTo(winner.Version);
        }
    }

    private async Task<bool> WasReceivedAsync(WinningWrite write, CancellationToken stop)
    {
        _received ??= exchanges.TryResolveAsync(session.Record.BridgeCursor, stop);
        var received = await _received.ConfigureAwait(false);
        return received?.Covers(new Message<byte[]>([]) { Slot = write.Slot }) == true;
    }

    private void Doubt(string name, bool hasLost) =>
        _doubted[name] = hasLost || _doubted.GetValueOrDefault(name);

    private KeyValuePair<string, bool>[] BeginCorrecting()
    {
        using var scope = session.Gate.EnterScope();
        var doubted = _doubted.ToArray();
        _doubted.Clear();
        _isCorrecting = doubted.Length > 0;
        return doubted;
    }

    /// <summary>Returns null if the bridge gets the value anyway, because it is another's.
    /// </summary>
    private async Task<Publication?> FindCorrectionAsync(
        string name, bool hasLost, CancellationToken stop)
    {
        var winner = await topic.Values.Winners().GetWinningWriteAsync(name, stop)
            .ConfigureAwait(false);
        var isOwn = winner is not null && IsOwn(winner.Headers);
        if (!isOwn && !hasLost)
        {
            return null;
        }

        var value = (await messages.ReadCurrentAsync([name], stop).ConfigureAwait(false))[0];
        return isOwn ? new(name, value.Payload, WithoutPublisher) { IsRetained = true } : value;
    }

    private bool IsOwn(IReadOnlyDictionary<string, string> headers) =>
        MqttHeaders.PublisherIn(headers) == session.Terms.Client;
}
