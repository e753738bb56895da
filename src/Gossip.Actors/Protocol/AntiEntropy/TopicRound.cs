using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Security.Cryptography;

namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>One topic in one round: what each side has shown of it.</summary>
internal sealed class TopicRound(
    TopicSnapshot held, RoundKey? key, double fullThreshold = IReconciler.DefaultFullThreshold)
{
    private KeyedRows? _rows;
    private DigestReconciliation? _reconciliation;

    /// <summary>The digests that the peer lacks, once a method has found them.</summary>
    private DigestTable? _differing;

    /// <summary>What this node has shown: its digests in the range, or those that differ.</summary>
    private ImmutableSortedDictionary<LogId, LogDigest>? _shown;

    /// <summary>The logs that are compared in this round.</summary>
    private LogRange _range = LogRange.All;

    /// <summary>The peer's quiet root, once the round is limited to the active logs.</summary>
    private UInt128 _quietRoot;

    public TopicSnapshot Held => held;

    /// <summary>Is created on demand, because most topics of a round are equal.</summary>
    private SortedDictionary<LogId, LogDigest> TheirRows => field ??= [];

    /// <summary>Null: the round has no key.</summary>
    private KeyedRows? Rows => key is null ? null : _rows ??= new(key, held.Table);

    /// <summary>Whether the answering side counts the topic as shared.</summary>
    public bool IsNamed { get; set; }

    /// <summary>Whether this node has shown its digests.</summary>
    public bool HasShown => _shown is not null;

    /// <summary>Whether both sides are still finding out which digests differ.</summary>
    public bool IsReconciling => _reconciliation is { IsOver: false } && !IsMethodUnknown;

    /// <summary>Whether one of the two sides does not know the method.</summary>
    public bool IsMethodUnknown { get; private set; }

    /// <summary>Whether a method was tried that finds which digests differ.</summary>
    public bool HasReconciled => _reconciliation is not null || IsMethodUnknown;

    /// <summary>Whether the peer has shown its digests.</summary>
    public bool HasTheirs { get; private set; }

    /// <summary>The root of the erasures that the peer has shown; 0 for none.</summary>
    public UInt128 TheirErasures { get; private set; }

    /// <summary>Whether all that the peer has shown is held here.</summary>
    public bool IsCaughtUp { get; private set; }

    /// <summary>Whether both have shown their digests, and all of it is held here.</summary>
    public bool IsSettled => HasShown && HasTheirs && IsCaughtUp;

    /// <summary>Whether it is known which digests differ.</summary>
    public bool HasFound => _differing is not null;

    /// <summary>
    /// Whether to hear first which of the logs that differ the peer holds too: they need no name.
    /// </summary>
    public bool AwaitsTheirs => !HasTheirs && _reconciliation?.Numbered.Count > 0;

    /// <summary>Whether each digest takes a few bytes, if the peer holds the same logs.</summary>
    public bool NumbersAll => Rows is { NumbersAll: true };

    /// <summary>Whether the peer is to be told that it has to name its logs.</summary>
    public bool HasUnread => Rows is { HasUnread: true };

    /// <summary>The last log that was compared; null when none is left after it.</summary>
    public LogId? Through => _range.Through;

    /// <summary>
    /// Returns a page of the digests that differ, or else of all, in parts that fit a message. It
    /// begins after this log, or with what the peer has shown, and has one digest at least; the
    /// others take up <paramref name="room"/>, in bytes. Where few need
    /// them, logs may be named at once: no peer fails to read that.
    /// </summary>
    public IEnumerable<TopicDigest> Show(LogId? after, ref long room, bool isNamed = false)
    {
        Narrow(new(after, null));
        if (held.Table.IsEmpty)
        {
            // Empty topics take no room, so one round can show thousands of them.
            _shown = ImmutableSortedDictionary<LogId, LogDigest>.Empty;
            return [PartOf([], isLast: true, isNamed)];
        }

        var last = default(LogId);
        var page = ImmutableSortedDictionary.CreateBuilder<LogId, LogDigest>();
        foreach (var (log, digest) in (_differing ?? held.Table)
            .Where(digest => _range.Contains(digest.Key) && !IsKnownEqual(digest.Value)))
        {
            if (digest.SizeMax > room && last is not null)
            {
                Narrow(new(null, last));
                break;
            }

            room -= digest.SizeMax;
            page.Add(log, digest);
            last = log;
        }

        _shown = page.ToImmutable();
        var parts = MessageCodec
            .Split(Rows?.InOrder(_shown.Values) ?? _shown.Values, digest => digest.SizeMax)
            .DefaultIfEmpty([]).ToArray();
        return parts.Select((digests, i) => PartOf(digests, i == parts.Length - 1, isNamed));
    }

    /// <summary>Tells the peer that what it has shown cannot be read here.</summary>
    public TopicDigest AskForNames() =>
        TopicDigest.OfRoot(held.Topic, held.Root) with { KeyedRows = Write([]) };

    /// <summary>
    /// Forgets what this node has shown if the peer cannot read it; returns how much, in bytes.
    /// </summary>
    public long HearUnread(TopicDigest part)
    {
        if (!KeyedRows.AreUnread(part.KeyedRows) || Rows?.StopNumbering() != true)
        {
            return 0;
        }

        var bytes = _shown?.Values.Sum(digest => (long)digest.SizeMax) ?? 0;
        _shown = null;
        return bytes;
    }

    /// <summary>Compares only the active logs, if the peer shows that all others are equal.
    /// </summary>
    public void LimitToActiveLogs(TopicDigest theirs)
    {
        if (held.Active is { } active && active.QuietRoot == theirs.QuietRoot
            && !HasFound && !HasShown && !HasTheirs && !HasReconciled)
        {
            _quietRoot = active.QuietRoot;
            _differing = new(active.Digests);
            Rows?.Number([.. active.Digests.Keys]);
        }
    }

    /// <summary>Begins to find out which digests differ.</summary>
    public TopicDigest Reconcile(IReconciler method, UInt128 exchangeKey)
    {
        _reconciliation = new(method, exchangeKey, held.Table, key, fullThreshold);
        return Say(_reconciliation.Begin());
    }

    /// <summary>Answers a message of the method; null when nothing is to be said.</summary>
    public TopicDigest? Answer(ReconciliationPart part)
    {
        if (IsMethodUnknown || HasTheirs)
        {
            return null; // Each topic is reconciled once.
        }

        if (_reconciliation is null)
        {
            if (Reconcilers.Find(part.Method) is not { } method)
            {
                (_shown, IsMethodUnknown) = (null, true);
                return null;
            }

            // What was sent along with the root is shown again, as far as it differs.
            _shown = null;
            _reconciliation = new(method, part.Key, held.Table, key, fullThreshold);
        }

        var answer = _reconciliation.Answer(part, out var differing);
        if (differing is not null && _differing is null)
        {
            _differing = new(differing.ToImmutableSortedDictionary(d => d.Log, d => d));
            Rows?.Number(_reconciliation.Numbered);
        }

        return answer is null ? null : Say(answer);
    }

    /// <summary>Gathers the peer's digests; true with the last part.</summary>
    /// <param name="part">What the peer says of the topic.</param>
    /// <param name="rowsLeft">How many more digests its message may hold.</param>
    /// <param name="room">
    /// Bytes of digests that are still kept in this round. They count as they are in memory: in a
    /// round with a key they take a tenth of that in a message.
    /// </param>
    public bool Take(TopicDigest part, ref int rowsLeft, ref long room)
    {
        if (!part.HasRows || HasTheirs || Read(part, ref rowsLeft) is not { } rows)
        {
            return false;
        }

        if (IsReconciling && !part.IsDifferingOnly)
        {
            IsMethodUnknown = true; // The peer shows everything instead.
        }

        foreach (var digest in rows)
        {
            room -= digest.SizeMax;
            TheirRows[digest.Log] = digest;
        }

        (_range, TheirErasures) = (_range.Intersect(part.Range), part.Erasures);
        if (part.IsLast)
        {
            HasTheirs = true;
            Narrow(_range);
            if (!part.IsDifferingOnly)
            {
                Rows?.Compare(TheirRows.Keys);
            }
        }

        return HasTheirs;
    }

    /// <summary>All digests that the peer has shown.</summary>
    public IEnumerable<LogDigest> Theirs => [.. TheirRows.Values];

    /// <summary>The digests that both hold if the round ends equal: no others were compared.
    /// </summary>
    public IEnumerable<LogDigest> HeldByBoth => new EqualDigests(held.Table, _range);

    /// <summary>The peer's digests that differ from what is held here.</summary>
    public ImmutableArray<LogDigest> Differing() =>
    [
        .. TheirRows.Values.Where(
            theirs => !held.Table.TryGetValue(theirs.Log, out var mine)
                || !theirs.IsSameAs(mine)),
    ];

    /// <summary>Records that all that the peer has shown is held; true the first time.</summary>
    public bool CatchUp() => HasTheirs && !IsCaughtUp && (IsCaughtUp = true);

    /// <summary>Describes how the topic was compared, for people.</summary>
    public TopicComparison Describe() => new(
        held.Name.ToString(),
        IsMethodUnknown ? ReconciliationMethods.Clock
            : _reconciliation?.Method ?? ReconciliationMethods.Clock,
        held.Table.Count,
        _shown?.Count ?? 0,
        TheirRows.Count,
        (_reconciliation?.Bytes ?? 0) + (Rows?.Bytes
            ?? (_shown?.Values ?? []).Concat(TheirRows.Values).Sum(row => (long)row.SizeMax)),
        _reconciliation?.GaveUp)
    {
        Differences = Differing().Length + (_shown?.Values ?? []).LongCount(IsLackedByPeer),
        Estimate = Through is null
            && _reconciliation?.GivenUp is { Reason: GiveUpReason.ManyDifferences } gaveUp
                ? Math.Clamp(gaveUp.Estimate, 0, int.MaxValue) // A peer may have said any number.
                : null,
        Reason = _reconciliation?.GivenUp is { } end ? CounterLabels.Of(end.Reason) : null,
    };

    /// <summary>Slots that one side holds and the other lacks.</summary>
    public (long TheyLack, long WeLack) Difference()
    {
        // A peer with the same logs leaves out those that are equal.
        var shown = (_shown?.Values ?? held.Table.Values)
            .Where(row => Rows is not { HasSameLogs: true } || TheirRows.ContainsKey(row.Log));
        return (Lacking(shown, TheirRows), Lacking(TheirRows.Values, held.Table));
    }

    /// <summary>
    /// Hashes what both have shown together. Both sides can compute it; each sends it only when it
    /// holds all of it, under the ids that the other has shown.
    /// </summary>
    public Hash FrontierRoot()
    {
        if (!HasShown || !HasTheirs)
        {
            return held.Root;
        }

        using var sha = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        if (key is not null)
        {
            return KeyedFrontierRoot(sha);
        }

        sha.AppendData("gossip/frontier/2"u8);
        using var others = TheirRows.Values.AsEnumerable().GetEnumerator();
        var isOther = others.MoveNext();
        foreach (var (log, mine) in held.Table.Where(digest => _range.Contains(digest.Key)))
        {
            for (; isOther && others.Current.Log.CompareTo(log) < 0; isOther = others.MoveNext())
            {
                Append(others.Current, others.Current, sha);
            }

            var isSame = isOther && others.Current.Log == log;
            Append(mine, isSame ? others.Current : mine, sha);
            isOther = isSame ? others.MoveNext() : isOther;
        }

        for (; isOther; isOther = others.MoveNext())
        {
            Append(others.Current, others.Current, sha);
        }

        return Hash.Finish(sha);
    }

    /// <summary>
    /// The same in a round with a key: what neither has shown is taken to be equal, and the sum of
    /// its elements stands for it. A method may have missed a difference; who made up entries with
    /// the same sum would still have to get past the method, and past the root of the next round.
    /// </summary>
    private Hash KeyedFrontierRoot(IncrementalHash sha)
    {
        sha.AppendData("gossip/frontier/3"u8);
        var rest = _range == LogRange.All
            ? held.ElementSum
            : held.Table.Values.Where(digest => _range.Contains(digest.Log))
                .Aggregate(default(UInt128), (sum, digest) => sum + digest.Element);
        foreach (var log in _shown!.Keys.Union(TheirRows.Keys).Order())
        {
            var mine = held.Table.GetValueOrDefault(log);
            var other = TheirRows.GetValueOrDefault(log) ?? mine!;
            Append(mine ?? other, other, sha);
            rest -= mine?.Element ?? 0;
        }

        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, rest);
        sha.AppendData(bytes);
        return Hash.Finish(sha);
    }

    /// <summary>
    /// Hashes the log, its closure (0: open), the id at the higher head (or its tag, if the round
    /// has a key), and the ranges that either side covers after their count. Numbers are
    /// big-endian: nodes of any version and language hash the same bytes.
    /// </summary>
    private void Append(LogDigest one, LogDigest other, IncrementalHash sha)
    {
        var covered = ReferenceEquals(one, other)
            ? one.Holdings.Covered
            : one.Holdings.Covered.Union(other.Holdings.Covered);
        var (head, otherHead) = (one.Holdings.Head, other.Holdings.Head);
        var isOneHigher = head > otherHead
            || (head == otherHead && HeadIdOf(one) < HeadIdOf(other));
        Span<byte> bytes = stackalloc byte[LogId.Bytes + 32];
        one.Log.Write(bytes);
        BinaryPrimitives.WriteInt64BigEndian(
            bytes[LogId.Bytes..], Math.Min(one.End, other.End) is var end and < long.MaxValue
                ? end
                : 0);
        BinaryPrimitives.WriteUInt128BigEndian(
            bytes[(LogId.Bytes + 8)..], HeadIdOf(isOneHigher ? one : other));
        BinaryPrimitives.WriteInt64BigEndian(bytes[(LogId.Bytes + 24)..], covered.Count);
        sha.AppendData(bytes);
        foreach (var range in covered)
        {
            BinaryPrimitives.WriteInt64BigEndian(bytes, range.First);
            BinaryPrimitives.WriteInt64BigEndian(bytes[8..], range.Last);
            sha.AppendData(bytes[..16]);
        }
    }

    private UInt128 HeadIdOf(LogDigest digest) => digest.Key is null && key is not null
        ? key.TagOf(digest.HeadIdPrefix)
        : digest.HeadIdPrefix;

    /// <summary>Whether both sides know that they hold the same of this log.</summary>
    private bool IsKnownEqual(LogDigest mine) => HasTheirs && Rows is { HasSameLogs: true }
        && TheirRows.GetValueOrDefault(mine.Log)?.IsSameAs(mine) == true;

    /// <summary>
    /// Whether the peer has shown something else of this log; one with the same logs leaves out
    /// those that are equal.
    /// </summary>
    private bool IsLackedByPeer(LogDigest mine) =>
        TheirRows.TryGetValue(mine.Log, out var theirs)
            ? !theirs.IsSameAs(mine)
            : Rows is not { HasSameLogs: true };

    private TopicDigest PartOf(ImmutableArray<LogDigest> digests, bool isLast, bool isNamed) =>
        new(held.Topic, held.Root, true, isLast, digests)
        {
            IsDifferingOnly = HasFound,
            Range = _range,
            Erasures = held.Erasures,
            QuietRoot = _quietRoot,
            KeyedRows = Write(digests, isNamed),
        };

    private ReadOnlyMemory<byte> Write(IEnumerable<LogDigest> digests, bool isNamed = false) =>
        Rows?.Write(digests, isNamed ? null : log => !HasTheirs || TheirRows.ContainsKey(log))
        ?? default;

    private IReadOnlyCollection<LogDigest>? Read(TopicDigest part, ref int rowsLeft) =>
        Rows is null || part.KeyedRows.IsEmpty
            ? part.Rows
            : Rows.Read(part.KeyedRows, ref rowsLeft);

    /// <summary>Leaves out what lies beyond the range that both sides show.</summary>
    private void Narrow(LogRange range)
    {
        _range = _range.Intersect(range);
        if (_range != LogRange.All)
        {
            _shown = _shown?.RemoveRange(_shown.Keys.Where(log => !_range.Contains(log)));
            TheirRows.Keys.Where(log => !_range.Contains(log)).ToList()
                .ForEach(log => TheirRows.Remove(log));
        }
    }

    private TopicDigest Say(ReconciliationPart? part) =>
        TopicDigest.OfRoot(held.Topic, held.Root) with { Reconciliation = part };

    /// <summary>Counts missing slots, capped: a peer may claim any number.</summary>
    private static long Lacking(
        IEnumerable<LogDigest> of, IReadOnlyDictionary<LogId, LogDigest> by) =>
        of
            .Select(digest => digest.Holdings
                .Beyond(by.GetValueOrDefault(digest.Log)?.Holdings ?? Holdings.None)
                .Slots)
            .Aggregate(0L, (sum, slots) => Math.Min(sum + slots, Dot.SeqMax));
}
