using System.Globalization;
using Gossip.Actors.Features.Latest.Rules;

namespace Gossip.Actors.Features.Latest;

/// <summary>The <see cref="TopicMarks"/> of a latest-value topic, besides its hold.</summary>
internal sealed class LatestMarks(IEntryStore store, TopicId topic)
{
    private readonly TopicMarks _marks = new(store, topic);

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
        ParseOptions(await ReadAsync(TopicMarks.LatestOptions).ConfigureAwait(false));

    public Task WriteOptionsAsync(LatestOptions options) => ReplaceAsync(
        TopicMarks.LatestOptions,
        [$"{options.Keep?.Ticks}/{options.KeepBytes}/{options.KeepDeletions?.Ticks}"]);

    public async Task<SnapshotPlace[]> ReadSnapshotsAsync() =>
    [
        .. from mark in await ReadAsync(TopicMarks.LatestSnapshot).ConfigureAwait(false)
           let fields = mark.Split('/')
           select new SnapshotPlace(
               LogId.Read(Convert.FromHexString(fields[0]))!,
               NumberIn(fields[1])!.Value,
               NumberIn(fields[2])!.Value),
    ];

    public Task WriteSnapshotsAsync(IEnumerable<SnapshotPlace> places) =>
        ReplaceAsync(TopicMarks.LatestSnapshot, [.. places.Select(TextOf)]);

    /// <summary>Returns whether the <see cref="LatestCheck"/> is pending.</summary>
    public async Task<bool> ReadCheckAsync() =>
        (await ReadAsync(TopicMarks.LatestCheck).ConfigureAwait(false)).Length > 0;

    public Task WriteCheckAsync(bool isPending) =>
        ReplaceAsync(TopicMarks.LatestCheck, isPending ? ["pending"] : []);

    public Task RemoveAllAsync() => ReplaceAsync(TopicMarks.Latest, []);

    private static long? NumberIn(string text) =>
        text.Length == 0 ? null : long.Parse(text, CultureInfo.InvariantCulture);

    private static string TextOf(SnapshotPlace place)
    {
        Span<byte> log = stackalloc byte[LogId.Bytes];
        place.Log.Write(log);
        return $"{Convert.ToHexStringLower(log)}/{place.First}/{place.Last}";
    }

    private Task<string[]> ReadAsync(string kind) => _marks.ReadAsync(kind, default);

    private Task ReplaceAsync(string kind, string[] wanted) =>
        _marks.ReplaceAsync(kind, wanted, default);
}
