namespace Gossip.Actors.Storage.Memory;

/// <summary>The publish keys of one topic in memory; see <see cref="SqlPublishKeys"/>.</summary>
internal sealed class MemoryPublishKeys(Func<LogId, MemoryLog> logOf)
{
    private readonly Dictionary<PublishKey, Row> _own = [];
    private readonly Dictionary<UInt128, Row> _recovered = [];

    public StoredPublish? Find(PublishKey key, UInt128 hash) => FindOwn(key) ?? FindRecovered(hash);

    /// <summary>Finds a key that this store committed.</summary>
    public StoredPublish? FindOwn(PublishKey key) => Undisputed(_own.GetValueOrDefault(key));

    public void Write(TopicCommit commit)
    {
        foreach (var (key, publish) in commit.Keys)
        {
            _own[key] = new(publish, commit.Arrived);
        }

        foreach (var (hash, publish) in commit.RecoveredKeys)
        {
            if (Undisputed(_recovered.GetValueOrDefault(hash)) is not { Dot: var known }
                || (known.Log == publish.Dot.Log && known.Seq < publish.Dot.Seq))
            {
                _recovered[hash] = new(publish, commit.Arrived);
            }
        }
    }

    public void Expire(long before) =>
        Remove(row => row.Publish.Content is not null && row.Time < before);

    public void Remove(IReadOnlySet<Dot> entries) =>
        Remove(row => entries.Contains(row.Publish.Dot));

    public void Follow(ClockLeap leap)
    {
        foreach (var row in _own.Values.Concat(_recovered.Values))
        {
            row.Time = leap.Move(row.Time);
        }
    }

    private void Remove(Predicate<Row> isDue)
    {
        Remove(_own, isDue);
        Remove(_recovered, isDue);
    }

    private static void Remove<TKey>(Dictionary<TKey, Row> rows, Predicate<Row> isDue)
        where TKey : notnull
    {
        foreach (var (key, row) in rows)
        {
            if (isDue(row))
            {
                rows.Remove(key);
            }
        }
    }

    private StoredPublish? FindRecovered(UInt128 hash) =>
        Undisputed(_recovered.GetValueOrDefault(hash)) is { Dot: var dot } publish
            ? publish with { Position = logOf(dot.Log).PositionOf(dot.Seq) ?? 0 }
            : null;

    private StoredPublish? Undisputed(Row? row) =>
        row?.Publish is { Dot: var dot } publish && !logOf(dot.Log).IsDisputed(dot.Seq)
            ? publish
            : null;

    private sealed class Row(StoredPublish publish, long time)
    {
        public StoredPublish Publish => publish;

        public long Time { get; set; } = time;
    }
}
