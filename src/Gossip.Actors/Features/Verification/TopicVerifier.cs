using System.Collections.Immutable;
using System.Runtime.CompilerServices;

namespace Gossip.Actors.Features.Verification;

/// <summary>
/// Reads a topic back from the store and checks every entry as if a peer had sent it: its payloads,
/// its signature, and that it follows the entry before.
/// </summary>
internal sealed class TopicVerifier(
    NodeContext node, StoreAccess storage, NodeFacts facts, ISigner signer, TopicRef topic)
{
    /// <summary>
    /// Entries and bytes that are checked together. While one part is checked the next is read, so
    /// two are in memory.
    /// </summary>
    private const int PartEntries = 4096;
    private const long PartBytes = 8 * 1024 * 1024;

    private const int DefectsMax = 100;

    private readonly EntryValidator _validator = new(node.Options.Network, topic.Id, signer);

    /// <summary>Entries found, by log and <see cref="Segment"/>, damaged ones too.</summary>
    private readonly Dictionary<(LogId Log, long Segment), long> _found = [];

    private readonly List<StoreDefect> _defects = [];
    private readonly Lock _gate = new();
    private long _damaged;
    private long _missing;

    public async IAsyncEnumerable<TopicVerification> RunAsync(
        [EnumeratorCancellation] CancellationToken stop)
    {
        var deleted = await CountDeletedAsync(stop).ConfigureAwait(false);
        var stored = await SurveyAsync(stop).ConfigureAwait(false);
        var entries = stored.Sum(segment => segment.Entries);
        var (read, checking) = (0L, Task.CompletedTask);
        var logs = stored.Select(segment => segment.Log).Distinct().Order();
        await foreach (var part in PartsAsync(logs, stop).ConfigureAwait(false))
        {
            await checking.ConfigureAwait(false);
            yield return Report(read, entries);
            checking = Task.Run(() => Check(part, stop), stop);
            read += part.Length;
        }

        await checking.ConfigureAwait(false);
        await FindMissingAsync(stored, deleted, stop).ConfigureAwait(false);
        yield return Report(_found.Values.Sum(), entries) with { IsComplete = true };
    }

    private Task<ImmutableArray<Segment>> SurveyAsync(CancellationToken stop) =>
        storage.AskAsync(store => store.SurveyAsync(topic.Id, stop));

    private async Task<long> CountDeletedAsync(CancellationToken stop) =>
        (await storage.AskAsync(store => store.HistoryAsync(topic.Id, stop)).ConfigureAwait(false))
        .Forgotten;

    /// <summary>Reads the logs, and checks what needs the order of their entries.</summary>
    private async IAsyncEnumerable<Entry[]> PartsAsync(
        IEnumerable<LogId> logs, [EnumeratorCancellation] CancellationToken stop)
    {
        var (part, bytes) = (new List<Entry>(), 0L);
        foreach (var log in logs)
        {
            SignedHeader? last = null;
            await foreach (var (entries, defect) in new LogScan(storage, topic.Id, log)
                .ReadAsync(stop).ConfigureAwait(false))
            {
                if (defect is not null)
                {
                    Find(log, defect.Slots.First);
                    AddDamage(defect);
                    last = null;
                }

                foreach (var entry in entries)
                {
                    Find(log, entry.Header.Seq);
                    CheckOrder(log, last, entry);
                    last = entry.SignedHeader;
                    part.Add(entry);
                    bytes += entry.Size;
                }

                if (part.Count >= PartEntries || bytes >= PartBytes)
                {
                    yield return [.. part];
                    part.Clear();
                    bytes = 0;
                }
            }
        }

        yield return [.. part];
    }

    private void Find(LogId log, long seq)
    {
        var segment = (log, Segment.NumberOf(seq));
        _found[segment] = _found.GetValueOrDefault(segment) + 1;
    }

    private void CheckOrder(LogId log, SignedHeader? last, Entry entry)
    {
        var (seq, before) = (entry.Header.Seq, last?.Header.Seq ?? 0);
        if (entry.Header.Log != log || seq <= before)
        {
            AddDamage(new(log, new(seq, seq), $"its slot contains {entry.Dot} instead"));
        }
        else if (last is not null && seq == before + 1 && entry.Header.Prev != last.Id
            && seq < EndOf(log))
        {
            AddDamage(new(log, new(seq, seq), "it does not follow the previous entry"));
        }
    }

    /// <summary>Where the log is closed; entries from there on may be of two histories.</summary>
    private long EndOf(LogId log) => facts.ClosuresOf(topic.Id)
        .FirstOrDefault(closure => closure.Proof.First.Header.Log == log)?.Slot ?? long.MaxValue;

    private void Check(Entry[] part, CancellationToken stop) => Parallel.ForEach(
        part,
        new ParallelOptions
        {
            MaxDegreeOfParallelism = Environment.ProcessorCount,
            CancellationToken = stop,
        },
        entry =>
        {
            var reason = _validator.RefusalOf(entry) switch
            {
                (RefusalCode.PayloadMismatch, _) => "its messages do not match the signature",
                var (code, _) => $"it is invalid: {NodeReadModel.Kebab(code)}",
                null => _validator.IsSigned(entry) ? null : "its signature is wrong",
            };
            if (reason is not null)
            {
                AddDamage(new(entry.Header.Log, new(entry.Header.Seq, entry.Header.Seq), reason));
            }
        });

    /// <summary>
    /// Compares what was found with what the store had counted, but for segments that retention
    /// deleted meanwhile.
    /// </summary>
    private async Task FindMissingAsync(
        ImmutableArray<Segment> stored, long deletedBefore, CancellationToken stop)
    {
        var gaps = stored
            .Select(segment => (
                Segment: segment,
                Missing: segment.Entries
                    - _found.GetValueOrDefault((segment.Log, segment.Number))))
            .Where(gap => gap.Missing > 0)
            .ToArray();
        var kept = gaps.Length == 0
            ? []
            : (await SurveyAsync(stop).ConfigureAwait(false))
                .Select(s => (s.Log, s.Number)).ToHashSet();
        if (kept.Count > 0 && await CountDeletedAsync(stop).ConfigureAwait(false) > deletedBefore)
        {
            // A floor may have risen within the first segment of any log.
            kept.ExceptWith([.. kept.GroupBy(s => s.Log).Select(log => log.Min())]);
        }

        foreach (var (segment, missing) in gaps
            .Where(gap => kept.Contains((gap.Segment.Log, gap.Segment.Number))))
        {
            _missing += missing;
            Add(new(
                segment.Log,
                new(
                    Math.Max(1, segment.Number * Header.FullClockEvery), segment.FloorAbove - 1),
                $"{missing} of {segment.Entries} entries are missing"));
        }
    }

    private void AddDamage(StoreDefect defect)
    {
        Interlocked.Increment(ref _damaged);
        Add(defect);
    }

    private void Add(StoreDefect defect)
    {
        lock (_gate)
        {
            if (_defects.Count < DefectsMax)
            {
                _defects.Add(defect);
            }
        }
    }

    private TopicVerification Report(long read, long stored)
    {
        lock (_gate)
        {
            return new(topic.Name, read, stored)
            {
                Damaged = Interlocked.Read(ref _damaged),
                Missing = _missing,
                Defects = [.. _defects.OrderBy(defect => defect.Log).ThenBy(d => d.Slots.First)],
            };
        }
    }
}
