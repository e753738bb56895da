using System.Collections.Immutable;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Storage;

namespace Gossip.Benchmarks.Worker;

/// <summary>
/// Writes a long log of another author into a node's store, or many short ones, as if they had been
/// received: valid entries, but many to a commit, so that a million take a minute.
/// </summary>
internal static class StoreFiller
{
    private const int EntriesPerCommit = 2000;

    public static async Task FillAsync(string directory, int entries, int size)
    {
        await using var store = await SqliteStore.OpenAsync(
            directory, CancellationToken.None);
        var record = await store.LoadAsync(NodeWorker.Topic, 1, CancellationToken.None);
        using var keys = P256Signer.Generate();
        var log = new LogId(keys.Self, 1, InvitationId.None);
        var (prev, position) = (EntryId.None, record.Position);
        for (long first = 1; first <= entries; first += EntriesPerCommit)
        {
            var batch = ImmutableArray.CreateBuilder<Entry>();
            for (var seq = first; seq < first + EntriesPerCommit && seq <= entries; seq++)
            {
                var entry = Write(
                    keys, log, seq, prev, [new(new Sample(0, 0, (int)seq, 0).ToBytes(size))]);
                prev = entry.Id;
                batch.Add(entry);
            }

            var (head, last) = (first + batch.Count - 1, batch[^1]);
            await store.CommitAsync(
                new()
                {
                    Topic = record.Topic,
                    Number = first,
                    Entries = batch.DrainToImmutable(),
                    Logs = [Whole(last)],
                    Placements = [.. Enumerable.Range(0, (int)(head - first + 1))
                        .Select(i => new DeliveryPosition(new(log, first + i), ++position))],
                },
                1,
                CancellationToken.None);
        }
    }

    /// <summary>
    /// Writes the same logs, of so many entries each, into two stores; the second lacks the last
    /// entry of each log.
    /// </summary>
    public static async Task FillBothAsync(
        string whole, string behind, int logs, int entries, int size)
    {
        using var keys = P256Signer.Generate();
        await using var one = await SqliteStore.OpenAsync(whole, CancellationToken.None);
        await using var other = await SqliteStore.OpenAsync(behind, CancellationToken.None);
        var (topic, newest) = (NodeWorker.Topic, long.MaxValue);
        var before = await one.LoadAsync(topic, newest, CancellationToken.None);
        await other.LoadAsync(topic, newest, CancellationToken.None);
        var logsPerCommit = Math.Max(1, EntriesPerCommit / entries);
        foreach (var numbers in Enumerable.Range(0, logs).Chunk(logsPerCommit))
        {
            Entry[][] written = [.. numbers.Select(i => WriteLog(keys, i + 1, entries, size))];
            foreach (var (store, held) in new[] { (one, entries), (other, entries - 1) })
            {
                var first = before.Position + ((long)numbers[0] * held) + 1;
                Entry[] kept = [.. written.SelectMany(log => log.Take(held))];
                await store.CommitAsync(
                    new()
                    {
                        Topic = before.Topic,
                        Number = numbers[0] + 1,
                        Entries = [.. kept],
                        Logs = [.. written.Select(log => Whole(log[held - 1]))],
                        Placements =
                            [.. kept.Select((e, i) => new DeliveryPosition(e.Dot, first + i))],
                    },
                    newest,
                    CancellationToken.None);
            }
        }
    }

    /// <summary>Writes logs of one entry each.</summary>
    public static async Task FillLogsAsync(string directory, int logs, int size)
    {
        await using var store = await SqliteStore.OpenAsync(directory, CancellationToken.None);
        var record = await store.LoadAsync(NodeWorker.Topic, 1, CancellationToken.None);
        using var keys = P256Signer.Generate();
        var position = record.Position;
        for (var first = 1; first <= logs; first += EntriesPerCommit)
        {
            var entries = Enumerable.Range(first, Math.Min(EntriesPerCommit, logs - first + 1))
                .Select(i => Write(
                    keys, new(keys.Self, (ulong)i, InvitationId.None), 1, EntryId.None,
                    [new(new Sample(0, 0, i, 0).ToBytes(size))]))
                .ToImmutableArray();
            await store.CommitAsync(
                new()
                {
                    Topic = record.Topic,
                    Number = first,
                    Entries = entries,
                    Logs = [.. entries.Select(Whole)],
                    Placements =
                        [.. entries.Select(entry => new DeliveryPosition(entry.Dot, ++position))],
                },
                1,
                CancellationToken.None);
        }
    }

    /// <summary>A log of which all is held and delivered up to this entry.</summary>
    public static LogRecord Whole(Entry last) => new()
    {
        Log = last.Header.Log,
        Head = last.Header.Seq,
        HeadId = last.Id,
        Delivered = last.Header.Seq,
        DeliveredId = last.Id,
    };

    private static Entry[] WriteLog(P256Signer keys, int number, int entries, int size)
    {
        var log = new LogId(keys.Self, (ulong)number, InvitationId.None);
        var written = new List<Entry>();
        for (var seq = 1; seq <= entries; seq++)
        {
            written.Add(Write(
                keys, log, seq, written.Count == 0 ? EntryId.None : written[^1].Id,
                [new(new Sample(0, 0, seq, 0).ToBytes(size))]));
        }

        return [.. written];
    }

    public static Entry Write(
        P256Signer keys, LogId log, long seq, EntryId prev, Payload[] payloads,
        IEnumerable<CausalDependency>? clock = null)
    {
        var list = EntryFormat.EncodePayloads(payloads);
        var header = new Header
        {
            Network = NodeWorker.Network,
            Topic = TopicId.OfPublic(NodeWorker.Topic),
            Log = log,
            Seq = seq,
            Prev = prev,
            Clock = [.. clock ?? []],
            IsEnd = payloads.Length == 0,
            Time = seq,
            PayloadCount = payloads.Length,
            PayloadBytes = list.Length,
            PayloadHash = Hash.OfBytes(list),
        };
        var bytes = EntryFormat.Encode(header);
        var id = EntryId.Of(bytes);
        return new(new(header, id, bytes, keys.Sign(id)), list);
    }
}
