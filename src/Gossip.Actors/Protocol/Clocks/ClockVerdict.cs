using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Clocks;

/// <summary>
/// What a node believes of the time. Times are in Unix milliseconds. An origin is the time at which
/// the monotonic clock began, according to one wall clock. A node in doubt writes deadlines by
/// <see cref="Latest"/> and judges them by <see cref="ExpiredBy"/>, so that nothing ends early.
/// </summary>
/// <param name="Reading">The node's own clocks, without a correction.</param>
internal readonly record struct ClockVerdict(ClockReading Reading)
{
    /// <summary>While this is true, the node takes no irreversible step for others.</summary>
    public bool IsInDoubt { get; init; }

    /// <summary>Whether the node has just started, and still expects to meet a witness.</summary>
    public bool AwaitsWitness { get; init; }

    /// <summary>Whether other nodes agree with the clock, or have given a correction.</summary>
    public bool IsVouchedFor { get; init; }

    /// <summary>Whether the node doubts its clock, and does not know the right time.</summary>
    public bool IsTimeUnknown { get; init; }

    /// <summary>
    /// What is added to the wall clock: the difference to the majority or the hub, or else that to
    /// the time before the clock jumped back.
    /// </summary>
    public long Correction { get; init; }

    /// <summary>By how much the time may be earlier than <see cref="Now"/>.</summary>
    public long Uncertainty { get; init; }

    /// <summary>By how much the time may be later than <see cref="Now"/>.</summary>
    public long Lead { get; init; }

    /// <summary>
    /// What must be added to the wall clock to judge this node's own deadlines. A single peer with
    /// another time must neither end nor delay them.
    /// </summary>
    public long OwnCorrection { get; init; }

    /// <summary>The part of both corrections by which a test has advanced the time.</summary>
    public long Advance { get; private init; }

    /// <summary>The part of <see cref="Correction"/> by which the clock is behind.</summary>
    public long Error => Correction - Advance;

    /// <summary>The jump that has caused the doubt; 0 if there was none.</summary>
    public long Jump { get; init; }

    /// <summary>The witnesses that disagree, each with the milliseconds by which it is ahead.
    /// </summary>
    public ImmutableArray<(ClockWitness Witness, long Offset)> Dissenters { get; init; } = [];

    /// <summary>Whether the time may decide about a step that cannot be undone.</summary>
    public bool IsReliable => !IsInDoubt && !AwaitsWitness;

    /// <summary>The time that the node trusts.</summary>
    public long Now => Reading.UnixMilliseconds + Correction;

    /// <summary>Whether members contradict the clock, and neither a majority nor a hub decides.
    /// </summary>
    public bool IsDisputed => IsTimeUnknown && !Dissenters.IsEmpty;

    /// <summary>
    /// What is added to <see cref="Now"/> for the version of a write. All sides of a dispute use
    /// the earliest clock that has been set, so that their writes keep their order. The latest one
    /// could put a key's version years ahead, where it would stay.
    /// </summary>
    public long VersionCorrection
    {
        get
        {
            var error = Error;
            return !IsDisputed ? 0 : Dissenters
                .Where(dissenter => !ClockJudge.WasNeverSet(dissenter.Witness.Sample.Origin))
                .Select(dissenter => dissenter.Offset - error).Append(0).Min();
        }
    }

    /// <summary>The time from which a time to live is counted.</summary>
    public long Latest => Now + Lead;

    /// <summary>The time by which something has certainly expired.</summary>
    public long ExpiredBy => Now - Uncertainty;

    public long Origin => ClockJudge.OriginOf(Reading) + Correction;

    public long OwnOrigin => ClockJudge.OriginOf(Reading) + OwnCorrection;

    /// <summary>The milliseconds of the monotonic clock, including <see cref="Advance"/>.</summary>
    public long Uptime => (long)Reading.Elapsed.TotalMilliseconds + Advance;

    /// <summary>Returns the trusted time of an earlier or a later <see cref="Uptime"/>.</summary>
    public long TimeAt(long uptime) => Now - Uptime + uptime;

    public ClockVerdict AdvancedBy(long milliseconds) => this with
    {
        Advance = milliseconds,
        Correction = Correction + milliseconds,
        OwnCorrection = OwnCorrection + milliseconds,
    };
}
