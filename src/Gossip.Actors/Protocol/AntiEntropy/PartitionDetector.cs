using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>
/// Detects peers that have been away for too long. A peer that disconnects without a goodbye is
/// suspected after the threshold, and healed only when a round found it equal: a handshake proves
/// nothing.
/// </summary>
internal sealed class PartitionDetector(TimeSpan threshold)
{
    /// <summary>Absent peers remembered; when full, unsuspected ones go first.</summary>
    private const int SilentMax = 1024;

    private readonly SortedDictionary<Did, Silence> _silent = [];

    /// <summary>Removed peers whose lost link has not been reported here yet.</summary>
    private readonly HashSet<Did> _forgotten = [];

    /// <summary>The links of absent peers that have connected again, and since when.</summary>
    private readonly SortedDictionary<Link, (Did Peer, TimeSpan Since)> _reconnected = [];

    /// <summary>Those whose peer shared no topic, and so no longer counts as absent.</summary>
    private readonly SortedDictionary<Link, Did> _released = [];

    /// <summary>
    /// The suspicions of released peers, which may only be slow to name their topics. Watchers have
    /// heard of each, and must also hear that it is healed, on whichever link.
    /// </summary>
    private readonly SortedDictionary<Did, Silence> _unhealed = [];
    private long _losses;

    /// <summary>Called when the last link with a peer has ended without a goodbye.</summary>
    public void Lose(Did peer, ClockReading now, Outbox outbox)
    {
        if (_forgotten.Remove(peer))
        {
            return;
        }

        if (_silent.TryGetValue(peer, out var silence))
        {
            silence.IsBack = false;
            Show(outbox);
        }
        else
        {
            MakeRoom();
            _silent.Add(peer, silence = new(now));
        }

        silence.Number = ++_losses;
        JudgeLater(peer, silence, now, outbox);
    }

    /// <summary>Called when a peer said goodbye: that is no partition.</summary>
    public void Leave(Did peer, Outbox outbox)
    {
        _forgotten.Remove(peer);
        _unhealed.Remove(peer);
        if (_silent.Remove(peer))
        {
            Show(outbox);
        }
    }

    /// <summary>
    /// Called when a peer was removed or replaced. That can overtake the end of its last link.
    /// </summary>
    public void Forget(Did peer, bool hasLink, Outbox outbox)
    {
        Leave(peer, outbox);
        if (hasLink)
        {
            _forgotten.Add(peer);
        }
    }

    /// <summary>Called when a peer is connected again; only a round heals a partition.</summary>
    public void Return(Did peer, Outbox outbox)
    {
        _forgotten.Remove(peer);
        if (!_silent.TryGetValue(peer, out var silence))
        {
            return;
        }

        silence.IsBack = true;
        if (!silence.IsSuspected)
        {
            _silent.Remove(peer);
        }

        Show(outbox);
    }

    /// <summary>Called for each new link, also one on which no topic is shared.</summary>
    public void Connect(Link link, Did peer, ClockReading now)
    {
        if (_silent.ContainsKey(peer))
        {
            _reconnected.TryAdd(link, (peer, now.Elapsed));
        }
    }

    /// <summary>
    /// Ends the absence of connected peers that share no topic, for example because one side has
    /// left it: no round could ever heal them.
    /// </summary>
    public void Release(Func<Did, bool> sharesTopic, ClockReading now, Outbox outbox)
    {
        foreach (var (link, (peer, since)) in _reconnected.ToArray())
        {
            if (!_silent.TryGetValue(peer, out var silence))
            {
                _reconnected.Remove(link);
            }
            else if (now.Elapsed - since >= threshold / 2 && !sharesTopic(peer))
            {
                var suspicion = silence.IsSuspected ? silence : _unhealed.GetValueOrDefault(peer);
                _released[link] = peer;
                Leave(peer, outbox);
                if (suspicion is not null)
                {
                    _unhealed[peer] = suspicion;
                }
            }
        }
    }

    /// <summary>A released peer may only have been too slow to name its topics.</summary>
    public void Disconnect(
        Signal.PeerDown down, Func<Did, bool> sharesTopic, ClockReading now, Outbox outbox)
    {
        _reconnected.Remove(down.Link);
        if (!_released.Remove(down.Link, out var peer) || sharesTopic(peer))
        {
            return;
        }

        if (down.IsLeaving)
        {
            _unhealed.Remove(peer);
        }
        else
        {
            Lose(peer, now, outbox);
        }
    }

    public void Judge(Did peer, long number, ClockReading now, Outbox outbox)
    {
        if (!_silent.TryGetValue(peer, out var silence)
            || silence.Number != number
            || silence.IsBack
            || silence.IsSuspected)
        {
            return;
        }

        if (LocalHealth.WasHeldUp(silence.Due, now.Elapsed))
        {
            JudgeLater(peer, silence, now, outbox);
        }
        else
        {
            silence.IsSuspected = true;
            outbox.Count(Counter.PartitionsSuspected);
            Show(outbox); // Before the event: who hears it finds it in the status.
            outbox.Add(new Effect.RaiseEvent(
                new NodeEvent.PartitionSuspected(peer, silence.Since.UnixMilliseconds)));
        }
    }

    /// <summary>Called when a round with this peer ended equal.</summary>
    public void Heal(Did peer, ClockReading now, Outbox outbox)
    {
        foreach (var (link, _) in _released.Where(r => r.Value == peer).ToArray())
        {
            _released.Remove(link);
        }

        _unhealed.Remove(peer, out var released);
        if ((_silent.Remove(peer, out var absent) ? absent : released) is { } silence)
        {
            outbox.Count(Counter.PartitionsHealed);
            Show(outbox);
            outbox.Add(new Effect.RaiseEvent(
                new NodeEvent.PartitionHealed(peer, now.Elapsed - silence.Since.Elapsed)));
        }
    }

    private void JudgeLater(Did peer, Silence silence, ClockReading now, Outbox outbox)
    {
        silence.Due = now.Elapsed + threshold;
        outbox.After(threshold, new Signal.PartitionTimeout(peer, silence.Number));
    }

    private void Show(Outbox outbox) => outbox.Add(new Effect.Show(new StatusView.Partitions(
        [.. from s in _silent
            where s.Value.IsSuspected
            select new PartitionView(
                s.Key.ToString(), s.Value.Since.UnixMilliseconds, s.Value.IsBack)])));

    private void MakeRoom()
    {
        if (_silent.Count >= SilentMax)
        {
            var evicted = _silent.MinBy(s => (s.Value.IsSuspected, s.Value.Since.Elapsed)).Key;
            _silent.Remove(evicted);
            _unhealed.Remove(evicted);
        }
    }

    private sealed class Silence(ClockReading since)
    {
        public ClockReading Since => since;

        /// <summary>Number of the last loss; a timer with another one is stale.</summary>
        public long Number { get; set; }

        /// <summary>When it is judged.</summary>
        public TimeSpan Due { get; set; }

        public bool IsSuspected { get; set; }

        public bool IsBack { get; set; }
    }
}
