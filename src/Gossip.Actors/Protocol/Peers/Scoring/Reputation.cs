using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Peers.Scoring;

/// <summary>
/// Rates identities by the misconduct that is reported, and alone decides what follows from it:
/// suspicion quarantines, only proof bans, scores decay, and the operator has the last word.
/// Entries are accepted or refused by what they are, never by reputation.
/// </summary>
internal sealed class Reputation : IStateMachine
{
    private readonly PeerScores _peerScores;
    private readonly LinkIdentities _links = new();
    private readonly SortedDictionary<Did, string> _blocks = [];
    private readonly List<Did> _ended = [];

    /// <summary>Loads the bans and blocks that an earlier process kept.</summary>
    public Reputation(
        IEnumerable<DenylistEntry> kept, GossipReputationOptions options, ClockReading now)
    {
        _peerScores = new(options);
        foreach (var past in kept.OrderBy(e => (e.Since, e.Did)))
        {
            if (past.Kind == DenylistKind.Block)
            {
                _blocks[past.Did] = past.Reason;
            }
            else
            {
                _peerScores.Open(past.Did, now.Elapsed, out var forgotten).Resume(past, now);
                _ended.AddRange(forgotten is null ? [] : [forgotten.Did]);
            }
        }
    }

    public StatusView.Standings Look(ClockReading now) => new(_blocks.Keys
        .Concat(_peerScores.All.Select(d => d.Did))
        .Distinct()
        .ToImmutableDictionary(did => did, did => Of(did, now)));

    public void Handle(Signal signal, ClockReading now, Outbox outbox)
    {
        switch (signal)
        {
            case Signal.Started:
                Start(now, outbox);
                break;
            case Signal.PeerUp(var link, var peer):
                Meet(link, peer.Did, now, outbox);
                break;
            case Signal.PeerDown(var link, _):
                _links.Part(link);
                break;
            case Signal.Misbehaved(var link, var by, var kind, var evidence):
                Blame(by ?? _links.At(link), kind, evidence, now, outbox);
                break;
            case Signal.NotSigned(var link, var author, var evidence):
                if (author.Equals(_links.At(link)))
                {
                    Blame(author, Misconduct.SignatureWrong, evidence, now, outbox);
                }

                break;
            case Signal.PromiseKept(var link):
                if (_links.At(link) is { } keeper)
                {
                    _peerScores.Find(keeper)?.KeepPromise(now.Elapsed);
                }

                break;
            case Signal.ReputationReviewDue(var did):
                Review(did, now, outbox);
                break;
            case Signal.Pardoned(var did):
                Pardon(did, now, outbox);
                break;
            case Signal.Blocked(var did, var reason):
                _blocks[did] = Cut(reason);
                Announce(did, ReputationLevel.Blocked, _blocks[did], now, outbox);
                break;
            case Signal.Unblocked(var did):
                Unblock(did, now, outbox);
                break;
            case Signal.ResendState:
                TellRestrictions(now, outbox);
                break;
            case Signal.Stopping:
                break;
            default:
                throw Invariant.Unexpected(this, signal);
        }
    }

    /// <summary>Shortens evidence: peers choose the text that is quoted.</summary>
    internal static string Cut(string text) => text.Length <= 200 ? text : $"{text[..199]}…";

    private void Start(ClockReading now, Outbox outbox)
    {
        _ended.ForEach(did => outbox.Add(new Effect.DeleteDenylistEntry(did, DenylistKind.Ban)));
        _ended.Clear();
        foreach (var peerScore in _peerScores.All)
        {
            Wait(peerScore, now, outbox);
        }

        outbox.Add(new Effect.Show(Look(now)));
        TellRestrictions(now, outbox);
    }

    private void Meet(Link link, Did did, ClockReading now, Outbox outbox)
    {
        _links.Meet(link, did);
        if (Of(did, now) is { IsBarred: true } barred)
        {
            // The link opened while the identity was being barred.
            HangUp(link, barred.BarReason, outbox);
        }
    }

    private void Blame(
        Did? did, Misconduct kind, string evidence, ClockReading now, Outbox outbox)
    {
        if (did is null)
        {
            return;
        }

        var peerScore = _peerScores.Open(did, now.Elapsed, out var forgotten);
        if (forgotten is not null)
        {
            ForgetExclusion(forgotten, now, outbox);
            if (forgotten.Level != ReputationLevel.Good)
            {
                TellRestrictions(now, outbox);
            }
        }

        var (before, until) = (peerScore.Level, peerScore.BannedUntil);
        peerScore.Add(kind, evidence, now);
        if (peerScore.BannedUntil is { } end && end != until)
        {
            outbox.Add(new Effect.SaveDenylistEntry(new(
                did, DenylistKind.Ban, peerScore.LastReason, now.UnixMilliseconds, end)));
        }

        Conclude(peerScore, before, peerScore.LastReason, now, outbox);
    }

    /// <summary>Reviews an identity after a time: bans end, scores decay.</summary>
    private void Review(Did did, ClockReading now, Outbox outbox)
    {
        if (_peerScores.Find(did) is not { } peerScore)
        {
            return;
        }

        var (before, wasBanned) = (peerScore.Level, peerScore.BannedUntil is not null);
        peerScore.IsTimed = false;
        peerScore.Judge(now);
        if (wasBanned && peerScore.BannedUntil is null)
        {
            outbox.Add(new Effect.DeleteDenylistEntry(did, DenylistKind.Ban));
        }

        Conclude(peerScore, before, "its penalties have expired", now, outbox);
    }

    private void Conclude(
        PeerScore peerScore, ReputationLevel before, string reason, ClockReading now, Outbox outbox)
    {
        Wait(peerScore, now, outbox);
        if (peerScore.Level == before)
        {
            outbox.Add(
                new Effect.Show(new StatusView.OfPeer(peerScore.Did, Of(peerScore.Did, now))));
            return;
        }

        outbox.Count(
            Counter.PeersQuarantined, peerScore.Level == ReputationLevel.Quarantined ? 1 : 0);
        outbox.Count(Counter.PeersBanned, peerScore.Level == ReputationLevel.Banned ? 1 : 0);
        Announce(peerScore.Did, peerScore.Level, reason, now, outbox);
    }

    private void Pardon(Did did, ClockReading now, Outbox outbox)
    {
        if (_peerScores.Remove(did) is { } peerScore)
        {
            ForgetExclusion(peerScore, now, outbox);
            Announce(did, Of(did, now).Level, "pardoned by the operator", now, outbox);
        }
    }

    private void Unblock(Did did, ClockReading now, Outbox outbox)
    {
        if (_blocks.Remove(did))
        {
            Announce(did, Of(did, now).Level, "unblocked by the operator", now, outbox);
        }
    }

    /// <summary>Announces a changed level; closes the links of a barred identity.</summary>
    private void Announce(
        Did did, ReputationLevel level, string reason, ClockReading now, Outbox outbox)
    {
        var reputation = Of(did, now);
        outbox.Add(new Effect.Show(new StatusView.OfPeer(did, reputation)));
        outbox.Add(new Effect.RaiseEvent(new NodeEvent.PeerJudged(did, level, reason)));
        TellRestrictions(now, outbox);
        if (reputation.IsBarred)
        {
            _links.LinksOf(did).ToList().ForEach(l => HangUp(l, reputation.BarReason, outbox));
        }
    }

    private void ForgetExclusion(PeerScore peerScore, ClockReading now, Outbox outbox)
    {
        outbox.Add(new Effect.Show(new StatusView.OfPeer(peerScore.Did, Of(peerScore.Did, now))));
        if (peerScore.BannedUntil is not null)
        {
            outbox.Add(new Effect.DeleteDenylistEntry(peerScore.Did, DenylistKind.Ban));
        }
    }

    /// <summary>Sets the timer of the next review, one per identity.</summary>
    private static void Wait(PeerScore peerScore, ClockReading now, Outbox outbox)
    {
        if (!peerScore.IsTimed && peerScore.NextChange(now.Elapsed) is { } wait)
        {
            peerScore.IsTimed = true;
            outbox.After(
                wait + TimeSpan.FromMilliseconds(1), new Signal.ReputationReviewDue(peerScore.Did));
        }
    }

    private static void HangUp(Link link, string reason, Outbox outbox) =>
        outbox.Send(link, new GossipMessage.Goodbye(GoodbyeCode.Banned, reason));

    private void TellRestrictions(ClockReading now, Outbox outbox)
    {
        var levels = _peerScores.All.ToLookup(score => score.Level, score => score.Did);
        outbox.Tell(new Signal.PeerRestrictions(
            [.. levels[ReputationLevel.Quarantined]],
            levels[ReputationLevel.Banned].Union(_blocks.Keys)
                .ToImmutableSortedDictionary(did => did, did => Of(did, now).BarReason)));
    }

    private PeerReputation Of(Did did, ClockReading now)
    {
        var reputation = _peerScores.Find(did)?.Look(now) ?? PeerReputation.Unknown;
        return _blocks.TryGetValue(did, out var why)
            ? reputation with { Level = ReputationLevel.Blocked, Blocked = why }
            : reputation;
    }
}
