using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Clocks;

/// <summary>
/// Decides whether a node can trust its wall clock, and which time it uses if it cannot.
/// </summary>
/// <remarks>
/// <para>
/// A wrong clock would expire messages or publish delayed ones early, which cannot be undone, and
/// no node is known to have the right time. So the node compares its clock with those of its
/// witnesses, which are the connected cluster members and a site's hub. It represents each clock by
/// an origin: the time that the clock shows, minus the node's monotonic time. An origin stays the
/// same while its clock runs evenly, so a change of more than <see cref="Tolerance"/> is a jump.
/// </para>
/// <para>
/// The node doubts its clock unless more than half of the clocks, including its own, agree with it.
/// While in doubt, it uses the time of a majority or, failing that, of its hub. If it can use
/// neither, the <see cref="ClockVerdict"/> gives a range of possible times, so that nothing expires
/// early. Without witnesses, only a jump causes doubt, until the clock returns or has run evenly
/// for <see cref="SettlingTime"/>. The last votes count for that long after the witnesses have
/// left, and without a limit while they correct the node. See docs/internals/safeguards.md.
/// </para>
/// </remarks>
internal sealed class ClockJudge
{
    /// <summary>In milliseconds. Well above the error of an estimate over a slow network.</summary>
    public const long Tolerance = 30_000;

    /// <summary>
    /// Votes outlast their witnesses by this time, so that restarting a witness does not let a
    /// wrong clock act.
    /// </summary>
    public static readonly TimeSpan SettlingTime = TimeSpan.FromMinutes(10);

    /// <summary>The start of 1980. A device without a battery begins to count in 1970.</summary>
    private const long SetClockMin = 315_532_800_000;

    private ImmutableArray<ClockWitness> _witnesses = [];

    /// <summary>When the witnesses left; null while they are connected.</summary>
    private TimeSpan? _aloneSince;

    private long? _origin;
    private long? _originBeforeJump;

    /// <summary>The last origin with which a majority has agreed.</summary>
    private long? _agreedOrigin;

    /// <summary>The number of witnesses when that origin was adopted; null if it was its own.
    /// </summary>
    private int? _adoptedAmong;

    private TimeSpan _jumpedAt;
    private TimeSpan _judgedAt;

    /// <summary>The last time before the clock jumped ahead, as when a virtual machine resumes.
    /// </summary>
    private TimeSpan _steadyUntil;

    private TimeSpan _awaitsWitnessUntil;
    private bool _hasMetWitness;
    private bool _isConfirmed;
    private bool _isOutvoted;

    public static long OriginOf(ClockReading now) =>
        now.UnixMilliseconds - (long)now.Elapsed.TotalMilliseconds;

    public static bool WasNeverSet(long unixMilliseconds) => unixMilliseconds < SetClockMin;

    public static bool Agree(long one, long? other) =>
        other is { } known && Math.Abs(one - known) <= Tolerance;

    /// <summary>Returns the peers whose clocks count: a stranger or a site is no witness.</summary>
    public static ImmutableArray<ClockWitness> WitnessesAmong(
        IEnumerable<Peer> connected, Did self, GossipOptions options) =>
    [
        .. connected
            .Select(peer => (Peer: peer, IsHub: options.IsHubOfSite(peer.Did) && !peer.IsMember))
            .Where(link => link.Peer.Clock is not null && link.Peer.Did != self
                && (link.Peer.IsMember || link.IsHub))
            .Reverse().DistinctBy(link => link.Peer.Did)
            .Select(link => new ClockWitness(
                link.Peer.Did, link.Peer.Name, link.Peer.Clock!.Value, link.IsHub)),
    ];

    public void SetWitnesses(ImmutableArray<ClockWitness> connected, ClockReading now)
    {
        Judge(now);
        if (!connected.IsEmpty)
        {
            (_witnesses, _aloneSince) = (connected, null);
            _hasMetWitness = true;
        }
        else if (_aloneSince is null)
        {
            // A frozen virtual machine stops the monotonic clock, which spoils old samples.
            _witnesses = _witnesses.RemoveAll(witness => witness.Sample.At < _jumpedAt);
            _aloneSince = now.Elapsed;
        }
    }

    /// <summary>Notes that a witness may soon show that the clock has been wrong since the start.
    /// </summary>
    public void AwaitWitness(TimeSpan until) => _awaitsWitnessUntil = until;

    /// <summary>Returns what a later run needs to continue the doubt; null without one.</summary>
    public ClockDoubt? DescribeDoubt(ClockReading now)
    {
        if (!Judge(now).IsInDoubt)
        {
            return null;
        }

        var origin = OriginOf(now);
        var since = _witnesses.IsEmpty ? _jumpedAt : _aloneSince ?? now.Elapsed;
        return new(now.UnixMilliseconds, (long)(now.Elapsed - since).TotalMilliseconds)
        {
            BeforeJump = _originBeforeJump - origin,
            Agreed = _agreedOrigin - origin,
            Votes = [.. _witnesses.Select(w => (w.Did, w.Sample.Origin - origin, w.IsHub))],
        };
    }

    /// <summary>Continues the doubt of an earlier run, unless the clock was corrected since.
    /// </summary>
    public void Restore(ClockDoubt doubt, ClockReading now)
    {
        // A clock that begins in 1970 at every boot says nothing about the length of the downtime.
        if (doubt.IsResolvedAt(now.UnixMilliseconds) || WasNeverSet(now.UnixMilliseconds))
        {
            return;
        }

        Judge(now);

        // A clock that has gone back differs from the other times by that much more.
        var origin = OriginOf(now) + Math.Max(0, doubt.SeenAt - now.UnixMilliseconds);
        var since = now.Elapsed - TimeSpan.FromMilliseconds(doubt.SettledFor);
        (_originBeforeJump, _agreedOrigin) = (origin + doubt.BeforeJump, origin + doubt.Agreed);
        (_jumpedAt, _aloneSince) = (since, since);
        _witnesses =
        [
            .. from vote in doubt.Votes
               let sample = new ClockSample(vote.Offset, origin + vote.Offset, now.Elapsed)
               select new ClockWitness(vote.Did, Name: null, sample, vote.IsHub),
        ];
        var wasAdopted = doubt is { BeforeJump: null, Agreed: { } agreed } && !Agree(agreed, 0);
        _adoptedAmong = wasAdopted ? _witnesses.Length : null;
        _isOutvoted = !_witnesses.IsEmpty
            && JudgeByVote(now, OriginOf(now)) is { IsInDoubt: true, IsTimeUnknown: false };
    }

    /// <summary>Trusts the clock until it jumps. Returns whether it was in doubt.</summary>
    public bool Confirm(ClockReading now)
    {
        var wasInDoubt = Judge(now).IsInDoubt;
        _isConfirmed |= wasInDoubt;
        _originBeforeJump = null;
        _awaitsWitnessUntil = TimeSpan.Zero;
        return wasInDoubt;
    }

    public ClockVerdict Judge(ClockReading now)
    {
        var origin = OriginOf(now);
        FollowJumps(origin, now.Elapsed);
        if (!_isOutvoted && now.Elapsed - _aloneSince >= SettlingTime)
        {
            _witnesses = [];
        }

        var verdict = _witnesses.IsEmpty ? JudgeAlone(now, origin) : JudgeByVote(now, origin);
        _isOutvoted = verdict is { IsInDoubt: true, IsTimeUnknown: false };
        var awaitsWitness = !_hasMetWitness && now.Elapsed < _awaitsWitnessUntil;
        return verdict with { AwaitsWitness = awaitsWitness };
    }

    private void FollowJumps(long origin, TimeSpan elapsed)
    {
        if (_origin is { } last && !Agree(origin, last))
        {
            _originBeforeJump ??= last;
            (_jumpedAt, _isConfirmed) = (elapsed, false);
            _steadyUntil = origin > last ? _judgedAt : _steadyUntil;
            if (_aloneSince is not null)
            {
                _witnesses = _witnesses.RemoveAll(witness => !Agree(origin, witness.Sample.Origin));
            }
        }

        (_origin, _judgedAt) = (origin, elapsed);
        if (Agree(origin, _originBeforeJump) || elapsed - _jumpedAt >= SettlingTime)
        {
            _originBeforeJump = null;
        }
    }

    private ClockVerdict JudgeAlone(ClockReading now, long origin) =>
        _originBeforeJump is not { } before ? new(now) : new(now)
        {
            IsInDoubt = true,
            IsTimeUnknown = true,
            Jump = origin - before,
            Correction = Math.Max(0, before - origin),
            Uncertainty = Math.Abs(origin - before),
            OwnCorrection = Math.Min(0, before - origin),
        };

    private ClockVerdict JudgeByVote(ClockReading now, long origin)
    {
        var supporters = CountAgreeingWith(origin);
        ImmutableArray<(ClockWitness Witness, long Offset)> dissenters =
            supporters == _witnesses.Length ? [] :
            [
                .. from witness in _witnesses
                   where !Agree(origin, witness.Sample.Origin)
                   select (witness, witness.Sample.Origin - origin),
            ];
        if (IsMajority(supporters + 1) || _isConfirmed)
        {
            (_agreedOrigin, _originBeforeJump, _adoptedAmong) = (origin, null, null);
            var isVouchedFor = _hasMetWitness && !WasNeverSet(now.UnixMilliseconds);
            return new(now) { IsVouchedFor = isVouchedFor, Dissenters = dissenters };
        }

        // The members that connect first must not decide for those that follow.
        if (_witnesses.Length > _adoptedAmong)
        {
            (_agreedOrigin, _adoptedAmong) = (null, null);
        }

        var former = _agreedOrigin ?? _originBeforeJump;
        var elected = FindMajority(origin, former);
        var measured = (elected ?? FindHub(origin))?.Sample.Origin - origin;
        var toFormer = (former - origin) ?? 0;
        var correction = measured ?? Math.Max(0, toFormer);
        var earliest = Math.Min(0, dissenters.Min(dissenter => dissenter.Offset));
        var latest = Math.Max(correction, dissenters.Max(dissenter => dissenter.Offset));

        // A clock that has run evenly since a majority agreed with it cannot be behind.
        var mayBeBehind = measured is null && !Agree(origin, _agreedOrigin);
        var lead = mayBeBehind ? latest - correction : 0;

        // Votes from an earlier run are wrong if the clock was corrected during a long downtime.
        var isCertain = elected is not null && _hasMetWitness;

        // The result of a vote must outlast it, because its witnesses leave one at a time.
        _agreedOrigin = elected?.Sample.Origin ?? _agreedOrigin;
        if (elected is not null && !Agree(elected.Sample.Origin, former))
        {
            _adoptedAmong = _witnesses.Length;
        }

        return new(now)
        {
            IsInDoubt = true,
            IsVouchedFor = isCertain,
            IsTimeUnknown = measured is null,
            Correction = correction,
            Uncertainty = isCertain ? 0 : correction - earliest,
            Lead = _hasMetWitness ? lead : Math.Max(lead, -correction),
            OwnCorrection = isCertain ? correction : Math.Min(0, Math.Min(correction, toFormer)),
            Jump = (origin - _originBeforeJump) ?? 0,
            Dissenters = dissenters,
        };
    }

    /// <summary>
    /// Finds a witness of the time that most nodes have. This node votes with the time that it had
    /// before its clock moved, or with any time if its clock was never set.
    /// </summary>
    private ClockWitness? FindMajority(long origin, long? former) => _witnesses
        .Where(witness => CanCorrect(witness, origin))
        .FirstOrDefault(witness => IsMajority(CountAgreeingWith(witness.Sample.Origin)
            + (Agree(witness.Sample.Origin, former) || WasNeverSet(origin) ? 1 : 0)));

    /// <summary>A site follows its hub, unless it has seen the hub's clock move away.</summary>
    private ClockWitness? FindHub(long origin) => Agree(origin, _agreedOrigin)
        ? null
        : _witnesses.FirstOrDefault(witness => witness.IsHub && CanCorrect(witness, origin));

    /// <summary>If the monotonic clock has stood still, the earlier samples are too low.</summary>
    private bool CanCorrect(ClockWitness witness, long origin) => witness.Sample.At >= _steadyUntil
        && !WasNeverSet(witness.Sample.Origin) && !Agree(origin, witness.Sample.Origin);

    private int CountAgreeingWith(long origin)
    {
        var count = 0;
        foreach (var witness in _witnesses)
        {
            count += Agree(origin, witness.Sample.Origin) ? 1 : 0;
        }

        return count;
    }

    private bool IsMajority(int votes) => 2 * votes > _witnesses.Length + 1;
}
