using System.Collections.Immutable;
using System.Runtime.InteropServices;

namespace Gossip.Actors.Protocol.Replication;

/// <summary>Collects what is stored together, and what is told once that is durable.</summary>
internal sealed class PendingCommit
{
    public List<Entry> Entries { get; } = [];

    /// <summary>The ages of copied entries, each with the Unix time at which it applied.</summary>
    public Dictionary<Dot, (EntryAge Age, long At)>? Ages { get; set; }

    /// <summary>Logs with any change: the store gets their state anew.</summary>
    public SortedSet<LogId> Touched { get; } = [];

    public List<DeliveryPosition> Placements { get; } = [];

    /// <inheritdoc cref="TopicCommit.Floors"/>
    public List<Dot> Floors { get; } = [];

    /// <inheritdoc cref="TopicCommit.Revised"/>
    public HashSet<LogId> Revised { get; } = [];

    /// <summary>Whether a shared store must be asked for news, even with nothing to write.
    /// </summary>
    public bool Follows { get; set; }

    /// <summary>The calls that wait for those news.</summary>
    public List<CallId> Followers { get; } = [];

    /// <summary>The logs that other nodes have changed in a shared store.</summary>
    public ImmutableArray<LogRecord> FollowedLogs { get; private set; } = [];

    /// <summary>The entries that those nodes have placed.</summary>
    public Entry[] FollowedEntries { get; private set; } = [];

    /// <summary>Our own entries, the publishes in each, and its position.</summary>
    public List<(Entry Entry, ImmutableArray<Signal.Publish> Publishes, long Position)> Publishes
    { get; } = [];

    /// <summary>Publish keys of own entries that peers sent back.</summary>
    public List<RecoveredPublishKey> RecoveredKeys { get; } = [];

    /// <summary>From whom entries came, and how.</summary>
    public List<ArrivedEntries> Arrived { get; } = [];

    /// <summary>Received bytes that are stored with this commit, per link.</summary>
    public List<(Link Link, int Bytes)> Credits { get; } = [];

    /// <summary>Proofs of forks, which peers are told of at once.</summary>
    public List<ClosureProof> Proofs { get; } = [];

    /// <summary>Logs that close with this.</summary>
    public List<NodeEvent.Closed> Closed { get; } = [];

    /// <summary>Logs that the policy ends with this.</summary>
    public List<NodeEvent.Revoked> Revoked { get; } = [];

    /// <summary>Logs whose end rises with this.</summary>
    public List<NodeEvent.Reopened> Reopened { get; } = [];

    /// <summary>Entries of policy logs, kept whatever becomes of their slots.</summary>
    public List<Entry> Policies { get; } = [];

    /// <inheritdoc cref="TopicCommit.Unconfirmed"/>
    public ImmutableArray<Did>? Unconfirmed { get; set; }

    /// <inheritdoc cref="TopicCommit.PositionGap"/>
    public SeqRange? PositionGap { get; set; }

    /// <summary>Calls that confirmed a member.</summary>
    public List<CallId> Confirmations { get; } = [];

    /// <summary>The call that waits for the removal of the <see cref="EarlyPushMark"/>.</summary>
    public CallId? Shutdown { get; set; }

    /// <summary>Whether it must look for work that the previous run has left.</summary>
    public bool FollowsStart { get; set; }

    /// <summary>Whether the own entry was pushed when this commit began.</summary>
    public bool IsPushed { get; set; }

    /// <summary>An own entry that only peers had stored, because it was pushed early.</summary>
    public Dot? ReturnedEarlyPush { get; set; }

    /// <summary>True when this changes who may write or read.</summary>
    public bool ChangesRights { get; set; }

    /// <summary>New statements that erase payloads, permitted or not yet.</summary>
    public List<Erasure> Erasures { get; } = [];

    /// <summary>Erasures that take effect now, whether their entries are held or not.</summary>
    public List<Erasure> Erased { get; } = [];

    /// <summary>Tombstones that peers sent.</summary>
    public List<(Link From, Entry Tombstone)> Tombstones { get; } = [];

    /// <summary>Whole copies of entries that may be erased here without permission.</summary>
    public Dictionary<EntryId, Entry> Recovered { get; } = [];

    public long RecoveredBytes { get; set; }

    /// <summary>The permissions before this node's own changes of the policy, if it made any.
    /// </summary>
    public Permissions? BeforeOwnPolicy { get; set; }

    /// <summary>Slots whose erasure may change; they are looked up before the commit.</summary>
    public HashSet<Dot> ErasureSlots { get; } = [];

    /// <summary>What the lookup of those slots leads to; null if none is needed.</summary>
    public ErasureCommit? ErasureCommit { get; set; }

    /// <summary>For each log whose floor or lost slots change: how many entries are forgotten, and
    /// how many slots given up.</summary>
    public List<(long Trimmed, long Lost)> Bounds { get; } = [];

    /// <summary>The entries that were given up, and of which readers must be told.</summary>
    public long Missed { get; set; }

    /// <inheritdoc cref="TopicCommit.LastMissed"/>
    public long? LastMissed { get; set; }

    /// <inheritdoc cref="TopicCommit.Forgotten"/>
    public List<LogId> Forgotten { get; } = [];

    /// <summary>Calls that skip entries with this commit.</summary>
    public List<CallId> Skips { get; } = [];

    /// <inheritdoc cref="TopicCommit.DeletedHeads"/>
    public List<SignedHeader> DeletedHeads { get; } = [];

    /// <summary>The call that asked for a key rotation, and the entries that perform it.</summary>
    public (CallId Call, ImmutableArray<Receipt> Ends)? Rotation { get; set; }

    /// <summary>The touched logs, as they are once this is durable.</summary>
    public ImmutableArray<LogRecord> Logs { get; private set; } = [];

    /// <summary>Their digests, as peers are told.</summary>
    public List<LogDigest> Digests { get; } = [];

    /// <summary>The logs of those digests.</summary>
    public List<LogId> Advanced { get; } = [];

    /// <summary>The touched logs that have no digest then.</summary>
    public List<LogId> Withdrawn { get; } = [];

    /// <summary>The entries of <see cref="Publishes"/>.</summary>
    public Entry[] Written => Publishes.Count == 0 ? [] : [.. Publishes.Select(p => p.Entry)];

    /// <summary>True when nothing of it needs a commit.</summary>
    public bool IsEmpty =>
        Entries.Count == 0 && Placements.Count == 0 && Proofs.Count == 0 && Credits.Count == 0
        && Policies.Count == 0 && Revoked.Count == 0 && Erasures.Count == 0 && Bounds.Count == 0
        && Reopened.Count == 0 && Unconfirmed is null && PositionGap is null && Shutdown is null
        && Forgotten.Count == 0 && !Follows;

    /// <inheritdoc cref="TopicCommit.IsOwn"/>
    public bool IsOwn => Entries.Count == Publishes.Count && Placements.Count == Publishes.Count;

    /// <summary>Whether peers must learn of this commit as soon as it is durable.</summary>
    public bool IsUrgent => this is not
    {
        ChangesRights: false, ErasureCommit: null, Rotation: null, Proofs: [], Closed: [],
    };

    /// <summary>
    /// Whether its entry may be pushed before it is durable. It must be the only one, so that all
    /// its dependencies are durable, and at most one slot is unknown after a crash.
    /// </summary>
    public bool AllowsEarlyPush => !IsUrgent && Entries.Count == 1 && Placements.Count == 1
        && Publishes is [{ Entry.Header.Seq: > 1 } own]
        && own.Publishes.All(publish => publish.AllowsEarlyPush);

    /// <summary>The entries that were added after the first ones.</summary>
    public Entry[] EntriesFrom(int first) =>
        first < Entries.Count ? CollectionsMarshal.AsSpan(Entries)[first..].ToArray() : [];

    /// <summary>Drops entries that their log does not hold any more: it was cut or trimmed.
    /// </summary>
    public void Clip(LogState log)
    {
        Entries.RemoveAll(e => e.Header.Log == log.Log && !log.Holds(e.Header.Seq));
        RecoveredKeys.RemoveAll(
            key => key.Publish.Dot.Log == log.Log && !log.Holds(key.Publish.Dot.Seq));
        Touched.Add(log.Log);
    }

    /// <summary>
    /// Entries are dated by their commit. Those that have waited for it must not seem newer than
    /// the entries of the commit before.
    /// </summary>
    public Dictionary<Dot, EntryAge>? AgesAt(ClockReading now) => Ages?.ToDictionary(
        entry => entry.Key,
        entry => entry.Value.Age with
        {
            ForOrder =
                entry.Value.Age.ForOrder + Math.Max(0, now.UnixMilliseconds - entry.Value.At),
        });

    public void AddMissed(long entries) => Missed = long.CreateSaturating((Int128)Missed + entries);

    /// <summary>Builds the commit: all that must be durable before it is announced.</summary>
    public TopicCommit ToCommit(TopicState topic, long number, ClockReading now)
    {
        CheckEntries(topic);
        Logs = Describe(topic, Touched);
        var commit = new TopicCommit
        {
            Topic = topic.Id,
            Number = number,
            Arrived = now.UnixMilliseconds,
            Elapsed = now.Elapsed,
            Entries = [.. Entries],
            Ages = AgesAt(now),
            Logs = Logs,
            Placements = [.. Placements],
            Policies = [.. Policies],
            Erasures = [.. Erasures],
            DeletedHeads = [.. DeletedHeads],
            Keys = Publishes.Exists(p => p.Publishes.Any(publish => publish.Key is not null))
                ? [.. Keys()]
                : [],
            RecoveredKeys = [.. RecoveredKeys],
            Unconfirmed = Unconfirmed,
            PositionGap = PositionGap,
            LastMissed = LastMissed,
            Forgotten = [.. Forgotten],
            Floors = [.. Floors],
            Revised = Revised.Count == 0 ? [] : [.. Revised.Order()],
            IsOwn = IsOwn,
        };
        return topic.Name.IsInMemory && StoredPolicy.PartOf(commit, topic) is { } part
            ? commit with { DiskPart = part }
            : commit;
    }

    /// <summary>Takes the positions that a shared store has given to the placements.</summary>
    public void Renumber(ImmutableArray<long> positions)
    {
        for (var i = 0; i < positions.Length; i++)
        {
            Placements[i] = Placements[i] with { Position = positions[i] };
        }

        for (var i = 0; i < Publishes.Count; i++)
        {
            var own = Publishes[i];
            own.Position = Placements.FindLast(placed => placed.Dot == own.Entry.Dot).Position;
            Publishes[i] = own;
        }
    }

    /// <summary>Adds what other nodes have stored to all that is told of this commit.</summary>
    public void AddFollowed(
        TopicState topic, SortedSet<LogId> logs, ImmutableArray<(long, Entry Entry)> placed)
    {
        FollowedLogs = Describe(topic, logs);
        FollowedEntries = [.. placed.Select(each => each.Entry)];
        Touched.UnionWith(logs);
        Entries.AddRange(FollowedEntries);
        foreach (var (position, entry) in placed)
        {
            Placements.Add(new(entry.Dot, position) { WrittenAt = entry.Header.Time });
        }
    }

    /// <summary>Lists what was published, and where it lies once this is durable.</summary>
    public IEnumerable<(Signal.Publish Publish, StoredPublish Place)> Published()
    {
        foreach (var (entry, publishes, position) in Publishes)
        {
            var first = 0;
            foreach (var publish in publishes)
            {
                var count = publish.Payloads.Length;
                yield return (publish, new(entry.Id, entry.Dot, first, count, position)
                {
                    Content = publish.Content,
                });
                first += count;
            }

            Invariant.Holds(
                first == entry.Header.PayloadCount, $"{entry.Dot} and its receipts differ");
        }
    }

    private IEnumerable<PublishKeyRecord> Keys() => Published()
        .Where(p => p.Publish.Key is not null)
        .Select(p => new PublishKeyRecord(p.Publish.Key!.Value, p.Place));

    /// <summary>An entry and the holdings that show it are stored in one transaction.</summary>
    private void CheckEntries(TopicState topic)
    {
        LogState? state = null;
        foreach (var entry in Entries)
        {
            var (log, seq) = entry.Dot;
            if (state?.Log != log)
            {
                state = topic.Logs[log];
                Invariant.Holds(Touched.Contains(log), $"{entry.Dot} is stored without its log");
            }

            Invariant.Holds(state!.Holds(seq), $"{entry.Dot} is stored but not held");
        }
    }

    /// <summary>Records the digests of logs, and returns their states.</summary>
    private ImmutableArray<LogRecord> Describe(TopicState topic, SortedSet<LogId> logs)
    {
        var records = ImmutableArray.CreateBuilder<LogRecord>(logs.Count);
        foreach (var log in logs)
        {
            var state = topic.Logs[log];
            if (state.IsKnown || Reopened.Exists(reopened => reopened.Log == log))
            {
                records.Add(state.Record);
            }

            if (topic.Policy.DigestOf(state) is { } digest)
            {
                Digests.Add(digest);
                Advanced.Add(log);
            }
            else
            {
                Withdrawn.Add(log);
            }
        }

        return records.DrainToImmutable();
    }
}
