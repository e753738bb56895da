namespace Gossip.Actors.Protocol.Peers.Scoring;

/// <summary>
/// Score of one identity, and the level that follows from it. Proof and suspicion are counted
/// apart: only proof ever bans. Source: the parts of GossipSub v1.1's score that blame a peer: P4
/// (invalid messages), P7 (behaviour: broken promises, floods); none that praise it.
/// </summary>
internal sealed class PeerScore(Did did, GossipReputationOptions options)
{
    /// <summary>Shortest rest of a stored ban: a time server corrects the clock by then.</summary>
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly DecayingScore _proven = new(options.HalfLife);
    private readonly DecayingScore _suspected = new(options.HalfLife);
    private readonly Queue<PeerReason> _reasons = [];
    private TimeSpan? _bannedUntil;
    private DenylistEntry? _doubted;

    public Did Did => did;

    public ReputationLevel Level { get; private set; }

    public TimeSpan LastHeard { get; private set; }

    /// <summary>True while a timer runs that will review the score.</summary>
    public bool IsTimed { get; set; }

    /// <summary>End of the ban, in Unix milliseconds; null when there is none.</summary>
    public long? BannedUntil { get; private set; }

    /// <summary>The last misconduct, in words.</summary>
    public string LastReason => _reasons.LastOrDefault()?.ToString() ?? "nothing";

    public double ScoreAt(TimeSpan now) => _proven.At(now) + _suspected.At(now);

    public void Add(Misconduct kind, string evidence, ClockReading now)
    {
        var (score, max) = IsProof(kind)
            ? (_proven, options.BanScore)
            : (_suspected, 2 * options.QuarantineScore);
        score.Add(options.WeightOf(kind), max, now.Elapsed);
        Note(kind, evidence, now);
        if (IsProof(kind) && _proven.At(now.Elapsed) >= options.BanScore)
        {
            Ban(now, options.BanTime);
        }

        Judge(now);
    }

    /// <summary>Makes up for one broken promise: the peer served what it had offered.</summary>
    public void KeepPromise(TimeSpan now)
    {
        if (_suspected.At(now) > 0)
        {
            _suspected.Add(-options.PromiseBroken, 2 * options.QuarantineScore, now);
        }
    }

    /// <summary>Continues a ban of an earlier process for the time that is left.</summary>
    public void Resume(DenylistEntry ban, ClockReading now)
    {
        Note(null, ban.Reason, new(now.Elapsed, ban.Since));
        GoOn(ban, now);
        Judge(now);
    }

    /// <summary>Updates the level; returns true when it changed.</summary>
    public bool Judge(ClockReading now)
    {
        var before = Level;
        if (now.Elapsed >= _bannedUntil)
        {
            (_bannedUntil, BannedUntil) = (null, null);
            if (_doubted?.Until > now.UnixMilliseconds)
            {
                GoOn(_doubted, now);
            }
        }

        // Quarantine ends at half the score that begins it: else it would end the moment after.
        var limit = before == ReputationLevel.Good ? options.QuarantineScore : Release;
        Level = _bannedUntil is not null ? ReputationLevel.Banned
            : ScoreAt(now.Elapsed) >= limit ? ReputationLevel.Quarantined
            : ReputationLevel.Good;
        return Level != before;
    }

    /// <summary>Time until the level may change without further reports; null for never.</summary>
    public TimeSpan? NextChange(TimeSpan now) => Level switch
    {
        ReputationLevel.Banned => _bannedUntil - now,
        ReputationLevel.Quarantined => DecayingScore.Until(Release, ScoreAt(now), options.HalfLife),
        _ => null,
    };

    public PeerReputation Look(ClockReading now) => new(
        Level, ScoreAt(now.Elapsed), now.UnixMilliseconds, BannedUntil, [.. _reasons]);

    private double Release => options.QuarantineScore / 2.0;

    private static bool IsProof(Misconduct kind) =>
        kind is Misconduct.SignatureWrong or Misconduct.ProtocolAbuse;

    /// <summary>
    /// Continues a ban, for at least a minute: one wrong reading of the clock must not end it.
    /// </summary>
    private void GoOn(DenylistEntry ban, ClockReading now)
    {
        var left = TimeSpan.FromMilliseconds(ban.Until!.Value - (double)now.UnixMilliseconds);
        _doubted = left < Minute ? ban : null;
        left = left < Minute ? Minute : left;
        Ban(now, left < options.BanTime ? left : options.BanTime);
    }

    private void Ban(ClockReading now, TimeSpan time)
    {
        _bannedUntil = now.Elapsed + time;
        BannedUntil = now.UnixMilliseconds + (long)time.TotalMilliseconds;
    }

    private void Note(Misconduct? kind, string evidence, ClockReading now)
    {
        LastHeard = now.Elapsed;
        while (_reasons.Count >= options.ReasonsMax)
        {
            _reasons.Dequeue();
        }

        _reasons.Enqueue(new(kind, now.UnixMilliseconds, Reputation.Cut(evidence)));
    }
}
