namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>
/// Decides which buckets a worker claims, and when it may start on them. Workers can briefly
/// disagree about who should have a bucket. They never both start on it, because each waits until
/// the other has seen its claim and does not claim the bucket itself.
/// </summary>
internal sealed class BucketClaims(Did self, WorkerSettings settings)
{
    private readonly ulong[] _pinned = [.. settings.Pinned.Select(name => Buckets.HashOf(name))];

    /// <summary>For each claimed bucket, the version of the first status with the claim.</summary>
    private readonly long[] _since = new long[Buckets.Count];

    /// <summary>The buckets that the others have left, and that are not granted yet.</summary>
    private ulong _free;

    /// <summary>Those of them that have been free since the running check began.</summary>
    private ulong _checked;

    public ulong Wanted { get; private set; }

    public ulong Claimed { get; private set; }

    public ulong Granted { get; private set; }

    /// <summary>
    /// The buckets that are granted, or that were and for which the next worker still waits. The
    /// worker may go on with these.
    /// </summary>
    public ulong Kept { get; private set; }

    /// <summary>Whether a free bucket is granted only by <see cref="EndProgressCheck"/>.</summary>
    public bool ChecksProgress { get; init; }

    /// <summary>Whether the others have left buckets whose stored progress is to be read.</summary>
    public bool NeedsProgressCheck => _free != 0;

    /// <summary>Computes this worker's share, in the same way as every other worker.</summary>
    public void Assign(bool isWorking, ulong declined, IEnumerable<GroupStatus> others)
    {
        Candidate[] all =
        [
            new(self, Buckets.HashOf(settings.Name), declined),
            .. others.Where(other => other.Role == WorkerRole.Working).Select(other =>
                new Candidate(other.Node, Buckets.HashOf(other.WorkerName), other.Declined)),
        ];
        Wanted = 0;
        for (var bucket = 0; isWorking && bucket < Buckets.Count; bucket++)
        {
            Wanted |= Owns(settings.RunsOnOneNode ? 0 : bucket, all) ? Buckets.Bit(bucket) : 0;
        }

        Granted &= Wanted;
        Kept &= isWorking ? ~declined : 0;
    }

    /// <summary>Claims the wanted buckets, and starts on those that the others have left.</summary>
    /// <param name="nextVersion">The version of this node's next status.</param>
    /// <param name="others">The status of every other live worker, also a joining one.</param>
    public void Claim(long nextVersion, IEnumerable<GroupStatus> others)
    {
        foreach (var bucket in Buckets.In(Wanted & ~Claimed))
        {
            _since[bucket] = nextVersion;
        }

        Claimed |= Wanted;
        var (taken, seen) = (0UL, long.MaxValue);
        foreach (var other in others)
        {
            (taken, seen) = (taken | other.Claims, Math.Min(seen, other.SeenOf(self)));
            Kept &= ~other.Granted;
        }

        var free = 0UL;
        foreach (var bucket in Buckets.In(Wanted & ~Granted & ~taken))
        {
            free |= _since[bucket] <= seen ? Buckets.Bit(bucket) : 0;
        }

        Invariant.Holds((free & taken) == 0, "a worker starts on no bucket that another claims");
        Granted |= ChecksProgress ? 0 : free;
        Kept = (Kept & Claimed) | Granted;
        _free = free & ~Granted;
        _checked &= _free;
    }

    /// <summary>Returns the buckets that are pinned to one of some workers.</summary>
    public ulong PinnedTo(IEnumerable<GroupStatus> workers)
    {
        var buckets = 0UL;
        foreach (var worker in _pinned.Length == 0 ? [] : workers)
        {
            var name = Buckets.HashOf(worker.WorkerName);
            for (var bucket = 0; bucket < Buckets.Count; bucket++)
            {
                var isOwn = PinnedNameOf(settings.RunsOnOneNode ? 0 : bucket) == name;
                buckets |= isOwn ? Buckets.Bit(bucket) : 0;
            }
        }

        return buckets;
    }

    public void BeginProgressCheck() => _checked = _free;

    public void EndProgressCheck()
    {
        Granted |= _checked;
        (_free, _checked) = (_free & ~_checked, 0);
    }

    /// <summary>Gives up the claims of buckets that are neither wanted nor open.</summary>
    public void Release(ulong open)
    {
        Claimed &= Wanted | open;
        Invariant.Holds(
            (Granted & ~Wanted) == 0 && ((Wanted | open) & ~Claimed) == 0,
            "a granted bucket is wanted, and a wanted or open one is claimed");
    }

    /// <summary>Stops all buckets until the others have confirmed their claims again.</summary>
    public void Renew(long nextVersion)
    {
        Array.Fill(_since, nextVersion);
        (Granted, Kept, _free, _checked) = (0, 0, 0, 0);
    }

    /// <summary>Whether the first candidate, which is this worker, gets the bucket.</summary>
    private bool Owns(int bucket, Candidate[] all)
    {
        var own = all[0];
        if (_pinned.Length > 0)
        {
            return PinnedNameOf(bucket) == own.Name
                && !all.Any(other => other.Name == own.Name && other.Node.CompareTo(self) > 0);
        }

        foreach (var other in all.AsSpan(1))
        {
            var order = RankOf(other, bucket).CompareTo(RankOf(own, bucket));
            if (order > 0 || (order == 0 && other.Node.CompareTo(self) > 0))
            {
                return false;
            }
        }

        return true;
    }

    private ulong PinnedNameOf(int bucket) => _pinned.MaxBy(name => Buckets.Weight(name, bucket));

    private static (bool CanRead, ulong Weight) RankOf(Candidate worker, int bucket) =>
        (!Buckets.Has(worker.Declined, bucket), Buckets.Weight(worker.Name, bucket));

    private readonly record struct Candidate(Did Node, ulong Name, ulong Declined);
}
