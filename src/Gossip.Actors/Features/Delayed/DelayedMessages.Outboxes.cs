using Gossip.Actors.Api.Packages;
using Gossip.Actors.Features.Latest;
using Gossip.Actors.Features.TopicActors.Replay;

namespace Gossip.Actors.Features.Delayed;

/// <summary>
/// Makes one timer of a schedule and an outbox's row with the same name. A row waits in its table,
/// but has a version like a schedule, and the higher version wins. A row that sets or cancels a
/// timer deletes the name's schedule at its version, and gives way to any later write of the name.
/// </summary>
/// <remarks>
/// The rows of one outbox are ordered by their commits, which their versions may contradict. So an
/// outbox also deletes a key of its own, by which it recognizes its deletions.
/// </remarks>
internal sealed partial class DelayedMessages
{
    private const string MarkPrefix = "\u0001outbox ";

    /// <summary>In microseconds; a clock that is further back has been corrected.</summary>
    private const long StandstillMax = 1_000_000;

    private readonly Lock _versionGate = new();
    private long _lastVersion;

    /// <summary>Returns the version of a write that is made now, and replaces what is known.
    /// </summary>
    public long NextVersion(TopicRef? topic, string name, long? replaced = null)
    {
        var known = FindOpen(topic)?.View.FindWinner(name)?.Version;
        var now = LatestWrite.VersionAt(_parts.Context.Clock.VersionTime);
        lock (_versionGate)
        {
            // The values follow the node's writes with a delay, and a clock can stand still.
            var isRepeated = _lastVersion - now is > -2 and < StandstillMax;
            now = _lastVersion = isRepeated ? _lastVersion + 2 : now;
        }

        return Schedule.VersionAfter(new[] { known, replaced }.Max(), now);
    }

    /// <summary>Deletes the schedules that rows of an outbox replace or cancel.</summary>
    public async Task SupersedeAsync(
        TopicRef topic, string outbox, Dictionary<string, long> versions, CancellationToken stop)
    {
        _parts.Permissions.ThrowUnlessWriter(topic, _node.Did);
        await _topics.OpenAsync(topic).ConfigureAwait(false);
        var view = (await ReadAsync(topic, stop).ConfigureAwait(false))!;

        // Deleting a schedule needs no room, but remembering another name does. An outbox can have
        // any number of names, so they must not take the memory of other latest values.
        var hasRoom = _node.Latest.MemoryUsed < _node.Latest.MemoryLimit / 2;
        var rows = versions.Where(row => view.FindWinner(row.Key) is { } write
            ? write.Version < row.Value
            : hasRoom).ToList();
        UInt128[] hashes = [.. rows.Select(row => IdentifiedMessage.HashOf(topic.Id, row.Key))];
        using var held = await _parts.Locks.AcquireAsync(hashes, stop).ConfigureAwait(false);
        LatestWrite[] writes =
        [
            .. from row in rows
               from key in hasRoom ? new[] { MarkOf(outbox, row.Key), row.Key } : [row.Key]
               select LatestWrite.Delete(key) with { Version = row.Value },
        ];
        await WriteAsync(CompanionTopics.SchedulesOf(topic.Id), writes).ConfigureAwait(false);
    }

    /// <summary>Returns a test of whether a later write has replaced or canceled a row.</summary>
    public async Task<Func<string, long?, bool>> ReadOverridesAsync(
        TopicRef? topic, string outbox, CancellationToken stop)
    {
        var view = await ReadAsync(topic, stop).ConfigureAwait(false);
        return (name, version) => IsOverridden(view, outbox, name, version);
    }

    /// <summary>Returns the names that others than an outbox have written since the last call.
    /// </summary>
    public async Task<string[]> ListWrittenAsync(
        TopicRef? topic, string outbox, TimerSweep sweep, CancellationToken stop)
    {
        if (FindOpen(topic) is not { } open || sweep.NextWrite is { IsCompleted: false })
        {
            return [];
        }

        sweep.NextWrite = _watermarks.NextMove(open.Topic.Id);
        await open.Follower.CatchUpAsync(stop).ConfigureAwait(false);
        var (all, seen) = (open.View.ListWinners(), sweep.Seen);
        sweep.Seen = new(all, ReferenceEqualityComparer.Instance);
        return
        [
            .. from write in all
               where !seen.Contains(write)
               where !write.Key.StartsWith(MarkPrefix, StringComparison.Ordinal)
               where !IsOwn(open.View, outbox, write)
               select write.Key,
        ];
    }

    /// <summary>
    /// Returns the rows of the application's outboxes that no write has overridden, for one topic
    /// or for all.
    /// </summary>
    public async Task<OutboxTimer[]> ListRowsAsync(TopicRef? topic, CancellationToken stop)
    {
        List<OutboxTimer> valid = [];
        var all = await Outboxes.ListTimersAsync(topic?.Name, null, stop).ConfigureAwait(false);
        foreach (var rows in all.GroupBy(row => row.Topic))
        {
            var view = await ReadAsync(_node.Find(rows.Key), stop).ConfigureAwait(false);
            valid.AddRange(rows.Where(r => !IsOverridden(view, r.Outbox, r.Name, r.Version)));
        }

        return [.. valid];
    }

    /// <summary>A deletion keeps no content, so the hash of the outbox is a part of the key.
    /// </summary>
    private static string MarkOf(string outbox, string name) =>
        $"{MarkPrefix}{Bookmark.Fingerprint(outbox):x} {name}";

    private static bool IsOwn(LatestView view, string outbox, KeyedWrite write) =>
        write.IsDeletion && view.FindWinner(MarkOf(outbox, write.Key))?.Version == write.Version;

    private static bool IsOverridden(LatestView? view, string outbox, string name, long? version) =>
        view?.FindWinner(name) is { } write && write.Version > version
        && !IsOwn(view, outbox, write);

    private LatestTopic? FindOpen(TopicRef? topic) =>
        topic is { Id: var id } ? _node.Latest.Find(CompanionTopics.SchedulesOf(id).Id) : null;

    /// <summary>Returns the current schedules, or null if the topic has never had any.</summary>
    private async Task<LatestView?> ReadAsync(TopicRef? topic, CancellationToken stop)
    {
        if (topic is not { } known
            || _node.Find(CompanionTopics.SchedulesOf(known.Id).Name) is null)
        {
            return null;
        }

        await _topics.OpenAsync(known).ConfigureAwait(false);
        await CatchUpAsync(known).AbandonOn(stop).ConfigureAwait(false);
        var open = FindOpen(known) ?? throw CallErrors.TopicLeft;
        await open.Follower.CatchUpAsync(stop).ConfigureAwait(false);
        return open.View;
    }
}
