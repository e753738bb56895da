using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Runtime.InteropServices;

namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>Durable holdings of one topic, and what each peer last claimed to hold of it.</summary>
internal sealed class TopicVersions(TopicId id, TopicName name, Did self)
{
    /// <summary>Logs that grew since heads were told last.</summary>
    private readonly SortedSet<LogId> _news = [];

    /// <summary>Logs that grew before that, of which some peers are told now.</summary>
    private readonly SortedSet<LogId> _earlier = [];

    /// <summary>Logs whose authors are outside the mesh, and know less of them.</summary>
    private readonly SortedSet<LogId> _unreported = [];

    private readonly OwnHeadHistory _own = new(self);
    private readonly MerkleSet _elements = new();
    private readonly ActiveLogs _active = new();

    /// <summary>Logs that changed since the root was computed, and what it has of them.</summary>
    private readonly Dictionary<LogId, LogDigest?> _changed = [];

    /// <summary>The digests that were loaded at the start, until a root is first needed.</summary>
    private IEnumerable<LogDigest> _unhashed = [];

    private UInt128 _elementSum;
    private int _deleted;
    private TopicVersions? _undeleted;
    private Hash? _root;
    private Hash? _listRoot;
    private StatusView.Topic? _shown;

    /// <summary>The last snapshot, which further rounds share until a log changes.</summary>
    private TopicSnapshot? _snapshot;

    public TopicId Id => id;

    public TopicName Name => name;

    public DigestTable Rows { get; private set; } = DigestTable.Empty;

    /// <inheritdoc cref="ErasureTallies.Root"/>
    public UInt128 Erasures { get; set; }

    /// <summary>A list, because each round visits the peers of every topic.</summary>
    public SortedList<Link, PeerVersions> Peers { get; } = [];

    /// <summary>Whether any peer may have to be told heads, now or later.</summary>
    public bool HasNews => _news.Count + _earlier.Count + _unreported.Count > 0
        || HasPeer(peer => peer.HasUntoldHeads);

    public DeliveryQueries Queries => field ??= new(this);

    public OwnLogCopies OwnCopies { get; } = new(id);

    /// <summary>Null until a node with a seat shares the topic with another service.</summary>
    public ServiceCopies? Services { get; set; }

    /// <summary>Whether only peers with a disk count as copies.</summary>
    public bool RequiresDisk { get; set; }

    public UncountedPeers Uncounted => HasPeer(peer => !peer.CountsAsCopy)
        ? new(FindPeers(peer => peer.KeepsLess), FindPeers(peer => peer.LacksRequiredDisk))
        : UncountedPeers.None;

    /// <inheritdoc cref="Signal.TopicCarried.HasUnconfirmed"/>
    public bool HasUnconfirmed { get; set; }

    /// <inheritdoc cref="Signal.TopicCarried.Custodians"/>
    public ReadAccess Custodians { get; set; } = ReadAccess.Nobody;

    /// <summary>Links outside the mesh: only rounds, and its own logs, are shown there.</summary>
    public ImmutableHashSet<Link> Outside
    {
        get;
        set
        {
            field = value;
            foreach (var (link, peer) in Peers)
            {
                peer.IsOutside = value.Contains(link);
            }
        }
    } = [];

    /// <summary>
    /// Hashes the digests, for rounds with a key: the time that it takes follows the number of logs
    /// that changed since the last time.
    /// </summary>
    public Hash Root => _root ??= ComputeRoot();

    /// <summary>For basic peers, whose rounds have no key: takes the time of a scan.</summary>
    private Hash ListRoot => _listRoot ??= LogDigest.Root(Rows.Values);

    /// <summary>Returns the floor of a log on this node; 0 if it has no digest.</summary>
    public long FloorOf(LogId log) => Rows.GetValueOrDefault(log)?.Holdings.Floor ?? 0;

    /// <summary>Treats the logs of this node's earlier keys as its own.</summary>
    public void AdoptLogsOf(ImmutableArray<Did> formerKeys)
    {
        if (formerKeys.Except(_own.FormerKeys).Any())
        {
            _own.FormerKeys = formerKeys;
            Rows.Values.ToList().ForEach(_own.Advance);
        }
    }

    /// <summary>Adopts the stored digests. Returns false if the topic is already in use.</summary>
    public bool TryLoad(DigestTable digests)
    {
        if (!Rows.IsEmpty || Peers.Count > 0)
        {
            return false;
        }

        UpdateElements();
        (Rows, _root, _listRoot, _snapshot) = (digests, null, null, null);
        _unhashed = digests.Values;
        foreach (var digest in digests.Values)
        {
            _deleted += digest.IsDeleted ? 1 : 0;
            _own.Advance(digest);
        }

        return true;
    }

    public void Advance(LogDigest digest, TimeSpan now = default)
    {
        Invariant.Holds(digest.Key is null, $"a peer's digest of {digest.Log} was taken as ours");
        if (Rows.TryGetValue(digest.Log, out var old))
        {
            Invariant.Holds(
                digest.ClosedAt is not null || digest.Holdings.Head >= old.Holdings.Head,
                $"the head of {digest.Log} moved back from {old.Holdings} to {digest.Holdings}");
        }

        Rows = Rows.With(digest);
        Outdate(digest.Log, old, now);
        Count(old, digest);
        _news.Add(digest.Log);
        _own.Advance(digest);
    }

    /// <summary>Removes a log that the policy revokes completely, or that has expired.</summary>
    public void Withdraw(LogId log, TimeSpan now = default)
    {
        var old = Rows.GetValueOrDefault(log);
        Count(old, null);
        Rows = Rows.Without(log);
        Outdate(log, old, now);
    }

    /// <summary>Removes what peers have claimed of a log that a memory topic has forgotten.
    /// </summary>
    public void Forget(LogId log)
    {
        _own.Forget(log);
        UpdateElements();
        foreach (var peer in Peers.Values)
        {
            peer.Forget(log);
        }
    }

    /// <param name="link">The peer of the round.</param>
    /// <param name="isKeyed">Whether the round has a key.</param>
    /// <param name="now">The monotonic time.</param>
    public TopicSnapshot SnapshotFor(Link link, bool isKeyed, TimeSpan now = default) =>
        Peers.GetValueOrDefault(link) switch
        {
            null => Snapshot(isKeyed, isShared: false),
            { IsBasic: true } => WithoutDeletedLogs().Snapshot(isKeyed, isShared: true),
            _ when isKeyed && SummarizeActive(now) is { } active =>
                Snapshot(isKeyed, isShared: true).WithErasures(Erasures) with { Active = active },
            _ => Snapshot(isKeyed, isShared: true).WithErasures(Erasures),
        };

    public void Note(Link link, Did did, bool isDialled = true, bool isBasic = false)
    {
        var peer = new PeerVersions(did, this, _own)
        {
            IsDialled = isDialled,
            IsBasic = isBasic,
            IsOutside = Outside.Contains(link),
        };
        if (Peers.TryAdd(link, peer))
        {
            peer.CountAll();
        }
    }

    /// <summary>
    /// Digests that grew, for each peer in the mesh that has not claimed them. Who dialled tells
    /// first, and the other an interval later: by then it mostly knows that its peer has them, too,
    /// and says nothing. For the peer's own logs, see <see cref="AuthorHeads"/>.
    /// </summary>
    public IEnumerable<KeyValuePair<Link, LogDigest[]>> News(GossipMeshOptions mesh, TimeSpan now)
    {
        var (grown, earlier) = (DigestsOf(_news), DigestsOf(_earlier));
        foreach (var (link, peer) in Peers)
        {
            if (peer.IsOutside)
            {
                continue;
            }

            var lacking = LackedBy(peer, peer.IsDialled ? grown : earlier);
            peer.Throttle ??= lacking.Length > 0 ? new(mesh) : null;
            var due = peer.Throttle?.Pass(LogsOf(lacking), now) ?? [];
            var own = OwnNewsFor(peer, grown, mesh, now);
            var others = LackedBy(peer, DigestsOf(due));
            if (own.Length + others.Length > 0)
            {
                yield return new(link, [.. own, .. others]);
            }
        }
    }

    /// <summary>Records that a peer waits for heads, and returns those that it lacks.</summary>
    public LogDigest[] Await(PeerVersions peer, GossipMeshOptions mesh, TimeSpan now) => DigestsOf(
        (peer.OwnHeads ??= new(mesh)).Await(_news.Where(log => log.Author.Equals(peer.Did)), now));

    /// <summary>Digests that grew, for their authors outside the mesh.</summary>
    public IEnumerable<KeyValuePair<Link, LogDigest[]>> NewsForAuthors()
    {
        if (_unreported.Count == 0)
        {
            return [];
        }

        var grown = DigestsOf(_unreported);
        _unreported.Clear();
        return Peers.Where(peer => grown.Any(peer.Value.Wrote))
            .Select(peer => KeyValuePair.Create(
                peer.Key, Array.FindAll(grown, peer.Value.Wrote)));
    }

    /// <summary>
    /// Called when the news were told. Returns whether some peers in the mesh, and authors outside
    /// it, are to be told later.
    /// </summary>
    public (bool Peers, bool Authors) PassNews()
    {
        _earlier.Clear();
        _earlier.UnionWith(_news);
        _news.Clear();
        if (!Outside.IsEmpty)
        {
            _unreported.UnionWith(_earlier.Where(log => Peers.Values.Any(
                peer => peer.IsOutside && peer.Did.Equals(log.Author))));
        }

        return (
            Peers.Values.Any(peer => !peer.IsOutside
                && (peer.HasUntoldHeads || (_earlier.Count > 0 && !peer.IsDialled))),
            _unreported.Count > 0);
    }

    /// <summary>The other nodes that can deliver an entry.</summary>
    public IEnumerable<Did> HoldersOf(Dot dot) => Peers.Values
        .Where(peer => peer.Did != self && peer.CountsAsCopy && peer.CanDeliver(dot))
        .Select(peer => peer.Did);

    /// <summary>Returns the digests that show something new to this node.</summary>
    public ImmutableArray<LogDigest> Differing(ImmutableArray<LogDigest> rows) =>
        [.. rows.Where(r => Rows.GetValueOrDefault(r.Log) is not { } mine || IsNews(mine, r))];

    /// <summary>Returns the status view; null when nothing changed since the last time.</summary>
    public StatusView.Topic? TakeView()
    {
        var view = new StatusView.Topic(id, name, Rows, OfEachPeer(peer => peer.Lag))
        {
            Copies = OfEachPeer(peer => peer.Backlog.Describe()),
            Uncounted = Uncounted,
            HasCountedPeer = HasPeer(peer => peer.CountsAsCopy),
            Services = Services?.Met ?? [],
        };
        var isNews = _shown is null
            || _shown.Table != view.Table
            || _shown.Services.Count != view.Services.Count
            || !_shown.Copies.SequenceEqual(view.Copies)
            || !_shown.Uncounted.HasSamePeers(view.Uncounted)
            || !_shown.Lags.SequenceEqual(view.Lags);
        _shown = isNews ? view : _shown;
        return isNews ? view : null;
    }

    /// <summary>
    /// Returns those of the peer's own logs that it is told now. A basic peer does not say when it
    /// waits, so it may always be waiting.
    /// </summary>
    private LogDigest[] OwnNewsFor(
        PeerVersions peer, LogDigest[] grown, GossipMeshOptions mesh, TimeSpan now)
    {
        var written = grown is [] ? [] : Array.FindAll(grown, peer.Wrote);
        if (peer.IsBasic)
        {
            return written;
        }

        peer.OwnHeads ??= written.Length > 0 ? new(mesh) : null;
        return DigestsOf(peer.OwnHeads?.Pass(LogsOf(written), now) ?? []);
    }

    /// <summary>Each new peer of a topic has all others visited, mostly without any news.</summary>
    private static LogDigest[] LackedBy(PeerVersions peer, LogDigest[] digests) =>
        digests is [] ? [] : Array.FindAll(digests, peer.MayLack);

    private static LogId[] LogsOf(LogDigest[] digests) =>
        digests is [] ? [] : Array.ConvertAll(digests, digest => digest.Log);

    /// <summary>Leaves out logs that were withdrawn since they grew.</summary>
    private LogDigest[] DigestsOf(IReadOnlyCollection<LogId> logs) =>
        logs.Count == 0 ? [] : [.. logs.Select(Rows.GetValueOrDefault).OfType<LogDigest>()];

    private TopicSnapshot Snapshot(bool isKeyed, bool isShared)
    {
        var root = isKeyed ? Root : ListRoot;
        return _snapshot?.Root == root && _snapshot.IsShared == isShared
            ? _snapshot
            : _snapshot = new(id, name, root, Rows, isShared) { ElementSum = _elementSum };
    }

    private ActiveLogSummary? SummarizeActive(TimeSpan now)
    {
        UpdateElements();
        return Rows.Count > ActiveLogs.CountMax ? _active.Summarize(Rows, _elements, now) : null;
    }

    /// <summary>
    /// The rows for a basic peer, which would wait in every round for the entries of a deleted log.
    /// </summary>
    private TopicVersions WithoutDeletedLogs()
    {
        if (_deleted == 0)
        {
            return this;
        }

        if (_undeleted is null)
        {
            _undeleted = new(id, name, self);
            Rows.Values.Where(row => !row.IsDeleted).ToList()
                .ForEach(row => _undeleted.Advance(row));
        }

        return _undeleted;
    }

    private void Outdate(LogId log, LogDigest? old, TimeSpan now)
    {
        _active.NoteChange(log, now);
        _deleted += (Rows.GetValueOrDefault(log) is { IsDeleted: true } ? 1 : 0)
            - (old is { IsDeleted: true } ? 1 : 0);
        _undeleted = null;
        _changed.TryAdd(log, old);
        (_root, _listRoot, _snapshot) = (null, null, null);
    }

    private void UpdateElements()
    {
        foreach (var digest in _unhashed)
        {
            AddElement(digest.Element);
        }

        _unhashed = [];
        foreach (var (log, old) in _changed)
        {
            if (old is not null)
            {
                _elements.Remove(old.Element);
                _elementSum -= old.Element;
            }

            if (Rows.TryGetValue(log, out var now))
            {
                AddElement(now.Element);
            }
        }

        _changed.Clear();
        _changed.TrimExcess(ActiveLogs.CountMax);
    }

    private void AddElement(UInt128 element)
    {
        _elements.Add(element);
        _elementSum += element;
    }

    private Hash ComputeRoot()
    {
        UpdateElements();
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteUInt128LittleEndian(bytes, _elements.Root);
        return Hash.Of("gossip/root/2", bytes);
    }

    private void Count(LogDigest? before, LogDigest? now)
    {
        foreach (var peer in Peers.Values)
        {
            peer.Count(before, now);
        }
    }

    /// <summary>
    /// True when the peer holds a slot that we lack, also one that we gave up, closed the log
    /// lower, or contradicts our head.
    /// </summary>
    private static bool IsNews(LogDigest mine, LogDigest theirs) =>
        (theirs.ClosedAt is { } slot && (mine.ClosedAt ?? long.MaxValue) > slot)
        || !theirs.Holdings.Beyond(mine.Holdings).IsEmpty
        || theirs.Holdings.Floor < mine.Holdings.Floor
        || (theirs.Holdings.Head == mine.Holdings.Head
            && theirs.HeadIdPrefix != mine.HeadIdPrefix);

    private bool HasPeer(Predicate<PeerVersions> matches)
    {
        var index = 0;
        while (index < Peers.Count && !matches(Peers.GetValueAtIndex(index)))
        {
            index++;
        }

        return index < Peers.Count;
    }

    private ImmutableArray<T> OfEachPeer<T>(Func<PeerVersions, T> describe)
    {
        var all = new T[Peers.Count];
        for (var i = 0; i < all.Length; i++)
        {
            all[i] = describe(Peers.GetValueAtIndex(i));
        }

        return ImmutableCollectionsMarshal.AsImmutableArray(all);
    }

    private ImmutableArray<Did> FindPeers(Func<PeerVersions, bool> matches) =>
        [.. Peers.Values.Where(matches).Select(peer => peer.Did).Distinct()];
}
