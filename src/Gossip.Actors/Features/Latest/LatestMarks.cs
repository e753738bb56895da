using System.Globalization;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Stores what a node remembers about a latest-value topic besides its hold. Like the
/// <see cref="RemovalMarks"/>, these are hidden subscriptions, so every store and backup has them.
/// </summary>
internal sealed class LatestMarks(IEntryStore store, TopicId topic)
{
    private const string Prefix = "\tlatest/";
    private const string OptionsPrefix = LatestHolds.OptionsPrefix;
    private const string SnapshotPrefix = Prefix + "snapshot/";
    private const string CheckPrefix = Prefix + "check/";

    /// <summary>After a crash during a change, both versions exist and the larger limits apply.
    /// </summary>
    public static LatestOptions ParseOptions(params string[] marks)
    {
        return new()
        {
            Keep = Largest(0) is { } keep ? new TimeSpan(keep) : null,
            KeepBytes = Largest(1),
            KeepDeletions = Largest(2) is { } deletions ? new TimeSpan(deletions) : null,
        };

        long? Largest(int index) => marks.Max(mark => NumberIn(mark.Split('/')[index]));
    }

    public async Task<LatestOptions> ReadOptionsAsync() =>
        ParseOptions(await ReadAsync(OptionsPrefix).ConfigureAwait(false));

    public Task WriteOptionsAsync(LatestOptions options) => ReplaceAsync(
        OptionsPrefix,
        [$"{options.Keep?.Ticks}/{options.KeepBytes}/{options.KeepDeletions?.Ticks}"]);

    public async Task<SnapshotPlace[]> ReadSnapshotsAsync() =>
    [
        .. from mark in await ReadAsync(SnapshotPrefix).ConfigureAwait(false)
           let fields = mark.Split('/')
           select new SnapshotPlace(
               LogId.Read(Convert.FromHexString(fields[0]))!,
               NumberIn(fields[1])!.Value,
               NumberIn(fields[2])!.Value),
    ];

    public Task WriteSnapshotsAsync(IEnumerable<SnapshotPlace> places) =>
        ReplaceAsync(SnapshotPrefix, [.. places.Select(TextOf)]);

    /// <summary>Returns whether the <see cref="LatestCheck"/> is pending.</summary>
    public async Task<bool> ReadCheckAsync() =>
        (await ReadAsync(CheckPrefix).ConfigureAwait(false)).Length > 0;

    public Task WriteCheckAsync(bool isPending) =>
        ReplaceAsync(CheckPrefix, isPending ? ["pending"] : []);

    public Task RemoveAllAsync() => ReplaceAsync(Prefix, []);

    private static long? NumberIn(string text) =>
        text.Length == 0 ? null : long.Parse(text, CultureInfo.InvariantCulture);

    private static string TextOf(SnapshotPlace place)
    {
        Span<byte> log = stackalloc byte[LogId.Bytes];
        place.Log.Write(log);
        return $"{Convert.ToHexStringLower(log)}/{place.First}/{place.Last}";
    }

    private async Task<string[]> ReadAsync(string prefix) =>
    [
        .. from mark in await store.ReadersAsync(topic, default).ConfigureAwait(false)
           where mark.Name.StartsWith(prefix, StringComparison.Ordinal)
           select mark.Name[prefix.Length..],
    ];

    /// <summary>Writes before it removes, so that a crash in between loses nothing.</summary>
    private async Task ReplaceAsync(string prefix, string[] wanted)
    {
        var stored = await ReadAsync(prefix).ConfigureAwait(false);
        foreach (var mark in wanted.Except(stored))
        {
            await store.WriteReaderAsync(topic, new(prefix + mark, 0), default)
                .ConfigureAwait(false);
        }

        foreach (var mark in stored.Except(wanted))
        {
            await store.RemoveReaderAsync(topic, prefix + mark, default).ConfigureAwait(false);
        }
    }
}
