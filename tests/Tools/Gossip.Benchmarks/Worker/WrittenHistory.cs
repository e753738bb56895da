using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Replication;
using Gossip.Actors.Storage;

namespace Gossip.Benchmarks.Worker;

/// <summary>The entries of a topic, which are written straight into a store.</summary>
/// <remarks><c>Write</c> returns them in causal order, given the size of a message.</remarks>
internal sealed record WrittenHistory(
    string Name, int Logs, int Messages, Func<int, IEnumerable<Entry>> Write)
{
    private const int EntriesPerCommit = 500;

    /// <summary>Each writer has seen the entries of all others before it writes.</summary>
    public static WrittenHistory InTurn(int writers, int messages) =>
        new("in-turn", writers, messages, size => WriteInTurn(writers, messages, size));

    /// <summary>Logs of one message and an end, which name the most recent earlier logs.</summary>
    public static WrittenHistory OfLogs(int logs) =>
        new("ended-logs", logs, logs,
            size => WriteLogs(logs, ClockRedundancy.Default.RecentLogs, size));

    /// <summary>The same as version 0.2.0 wrote it, which fills both clocks of a log.</summary>
    public static WrittenHistory OfFullClocks(int logs) => new(
        "ended-logs-0.2.0", logs, logs,
        size => WriteLogs(logs, 2 * ProtocolLimits.ClockComponentsMax, size));

    public async Task StoreAsync(string directory, int size)
    {
        await using var store = await SqliteStore.OpenAsync(directory, CancellationToken.None);
        var record = await store.LoadAsync(NodeWorker.Topic, 1, CancellationToken.None);
        var position = record.Position;
        foreach (var entries in Write(size).Chunk(EntriesPerCommit))
        {
            var commit = new TopicCommit
            {
                Topic = record.Topic,
                Number = position,
                Entries = [.. entries],
                Logs = [.. entries.GroupBy(e => e.Dot.Log).Select(log => RecordOf(log.Last()))],
                Placements = [.. entries.Select(e => new DeliveryPosition(e.Dot, ++position))],
            };
            await store.CommitAsync(commit, 1, CancellationToken.None);
        }
    }

    private static LogRecord RecordOf(Entry last) => StoreFiller.Whole(last) with
    {
        Closure = last.Header.IsEnd
            ? new(last.Dot.Seq + 1, ClosureProof.OfEnd(last.SignedHeader))
            : null,
    };

    private static IEnumerable<Entry> WriteInTurn(int writers, int messages, int size)
    {
        var keys = Enumerable.Range(0, writers).Select(_ => P256Signer.Generate()).ToList();
        var heads = new Entry?[writers];
        for (var i = 0; i < messages; i++)
        {
            var writer = i % writers;
            var seen = heads.Where((_, other) => other != writer).OfType<Entry>().Select(On);
            heads[writer] = Sign(keys[writer], heads[writer], seen, [new(new byte[size])]);
            yield return heads[writer]!;
        }

        keys.ForEach(key => key.Dispose());
    }

    private static IEnumerable<Entry> WriteLogs(int logs, int named, int size)
    {
        const int Room = ProtocolLimits.ClockComponentsMax;
        var ends = new Stack<CausalDependency>();
        for (var i = 0; i < logs; i++)
        {
            using var key = P256Signer.Generate();
            var message = Sign(key, null, ends.Take(named).Take(Room), [new(new byte[size])]);
            var end = Sign(key, message, ends.Take(named).Skip(Room), []);
            ends.Push(On(end));
            yield return message;
            yield return end;
        }
    }

    private static CausalDependency On(Entry entry) =>
        new(entry.Dot.Log, entry.Dot.Seq, entry.Id.Hash.Prefix);

    private static Entry Sign(
        P256Signer key, Entry? previous, IEnumerable<CausalDependency> clock, Payload[] payloads) =>
        StoreFiller.Write(
            key, new(key.Self, 1, InvitationId.None), (previous?.Dot.Seq ?? 0) + 1,
            previous?.Id ?? EntryId.None, payloads, clock.OrderBy(named => named.Log));
}
