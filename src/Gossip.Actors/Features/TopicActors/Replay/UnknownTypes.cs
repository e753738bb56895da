using Gossip.Actors.Protocol.Wire.Proto;

namespace Gossip.Actors.Features.TopicActors.Replay;

/// <summary>
/// Remembers which types of messages a topic actor has skipped because it did not know them, with
/// a state from before the first of them: a rewind point. A later version that knows a type is
/// replayed from that point, so that it handles all messages in their order.
/// </summary>
/// <remarks>
/// Any author can invent types, so everything is bounded. A point takes new types for the keep
/// time and ends after twice that time, so there are at most two. Only a type that the actor's own
/// code has learned causes a replay.
/// </remarks>
/// <param name="stored">What the snapshot says.</param>
/// <param name="readable">The types that the actor can read.</param>
/// <param name="keep">The least time for which a skipped message can be handled later.</param>
internal sealed class UnknownTypes(
    ActorUnknownTypes? stored, IReadOnlySet<string> readable, TimeSpan keep)
{
    /// <summary>The most names in one list; more than an application adds in a release.</summary>
    public const int NamesMax = 64;

    /// <summary>The longest name that is listed, in characters.</summary>
    private const int NameLengthMax = 256;

    /// <summary>The current record. It is replaced, never changed: checkpoints share it.</summary>
    public ActorUnknownTypes Stored { get; private set; } = stored ?? new();

    /// <summary>The types that were skipped and can now be read.</summary>
    public string[] Learned =>
    [
        .. Stored.Points.SelectMany(LearnedSince).Concat(Stored.Expired.Where(readable.Contains))
            .Distinct().Order(StringComparer.Ordinal),
    ];

    /// <summary>The positions after which retention must keep entries, and until when.</summary>
    public IEnumerable<(long After, long Until)> Holds =>
        Stored.Points.Select(point => ((long?)point.Before?.Position ?? 0, EndOf(point)));

    /// <summary>Whether more types were skipped than are listed.</summary>
    public bool HasTooMany => Stored.Points.Count > 0 && Stored.Points[^1].HasMore;

    private long KeepMilliseconds => (long)keep.TotalMilliseconds;

    /// <summary>Notes a skipped message.</summary>
    /// <param name="type">The type of the message.</param>
    /// <param name="before">
    /// Returns a snapshot from before the message. There is none while a replay from the first
    /// entry has events left, and the point then stands for the beginning of the topic.
    /// </param>
    /// <param name="now">The time in Unix milliseconds.</param>
    public void Skip(string type, Func<ActorSnapshot?> before, long now)
    {
        Expire(now);
        if (keep == TimeSpan.Zero || readable.Contains(type) || Stored.Expired.Contains(type)
            || Stored.Points.Any(point => point.Names.Contains(type)))
        {
            return;
        }

        var isOpen = Stored.Points is [.., var last] && now < last.TakenAt + KeepMilliseconds;
        var fits = type.Length <= NameLengthMax
            && (!isOpen || Stored.Points[^1].Names.Count < NamesMax);
        if (isOpen && !fits && Stored.Points[^1].HasMore)
        {
            return;
        }

        Stored = Stored.Clone();
        if (!isOpen)
        {
            var snapshot = before()?.Clone();
            snapshot?.Unknown = null;
            Stored.Points.Add(
                new ActorRewindPoint { Before = snapshot, TakenAt = now, Readable = { readable } });
        }

        Stored.Points[^1].Names.Add(fits ? [type] : []);
        Stored.Points[^1].HasMore |= !fits;
    }

    /// <summary>Drops the points that have ended. Returns whether there were any.</summary>
    public bool Expire(long now)
    {
        var before = Stored;
        while (Stored.Points is [var first, ..] && now >= EndOf(first))
        {
            Stored = Stored.Clone();
            Stored.Points.RemoveAt(0);
            Stored.Expired.Add(first.Names.Take(NamesMax - Stored.Expired.Count).ToArray());
        }

        return !ReferenceEquals(before, Stored);
    }

    /// <summary>Notes a handled position. Returns whether it has ended a rewind.</summary>
    public bool Reach(long position)
    {
        if (Stored.Late.Count == 0 || position < (long)Stored.LateUntil)
        {
            return false;
        }

        Stored = Stored.Clone();
        Stored.Late.Clear();
        return true;
    }

    /// <summary>Gives up the skipped messages of the types that can now be read.</summary>
    public void ForgetLearned()
    {
        Stored = WithoutLearned(Stored.Points);
        foreach (var point in Stored.Points)
        {
            var unknown = point.Names.Where(type => !readable.Contains(type)).ToArray();
            point.Names.Clear();
            point.Names.Add(unknown);
            point.Readable.Add(readable.Except(point.Readable).ToArray());
        }
    }

    /// <summary>
    /// Returns the snapshot from which the actor gets every message of the learned types; null if
    /// there is none, or entries after it were removed or withdrawn.
    /// </summary>
    public ActorSnapshot? RewindPoint(DeliveryHistory history) =>
        !Stored.Expired.Any(readable.Contains)
        && Stored.Points.FirstOrDefault(point => LearnedSince(point).Any())?.Before is { } before
        && (long)before.TakenBack == history.TakenBack
        && (history.Forgotten <= (long)before.Forgotten
            || history.ForgottenTo <= (long)before.Position)
            ? before
            : null;

    /// <summary>Returns the record with which a replay begins.</summary>
    /// <param name="from">Its snapshot; null if it begins with the first entry.</param>
    /// <param name="handled">The last position that the earlier version has handled.</param>
    public ActorUnknownTypes ForReplay(ActorSnapshot? from, long handled)
    {
        // The replay finds the later points again.
        var record = WithoutLearned(Stored.Points.TakeWhile(
            point => from is not null && !LearnedSince(point).Any()));
        record.Late.Add(Learned.Except(record.Late).ToArray());
        record.LateUntil = Math.Max(record.LateUntil, (ulong)handled);
        return record;
    }

    private ActorUnknownTypes WithoutLearned(IEnumerable<ActorRewindPoint> points) => new()
    {
        Points = { points.Select(point => point.Clone()) },
        Expired = { Stored.Expired.Where(type => !readable.Contains(type)) },
        Late = { Stored.Late },
        LateUntil = Stored.LateUntil,
    };

    /// <summary>If a point could not list all types, any new type may be among them.</summary>
    private IEnumerable<string> LearnedSince(ActorRewindPoint point) => point.HasMore
        ? readable.Except(point.Readable).Union(point.Names.Where(readable.Contains))
        : point.Names.Where(readable.Contains);

    private long EndOf(ActorRewindPoint point) => point.TakenAt + (2 * KeepMilliseconds);
}
