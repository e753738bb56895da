using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Gossip.Actors.Features.Finding;

/// <summary>
/// Scans a part of some topics for a text, from their newest entries back. Each page is read from
/// the topic that has not come as far back in time as the others. The cursor has all that the next
/// part needs, so an abandoned search leaves nothing behind. It serves one call.
/// </summary>
internal sealed partial class TextSearch(
    StoreAccess storage, DeliveryWatermarks watermarks, List<TopicRef> topics, string text)
{
    /// <summary>A part ends after so many entries, so that it takes about a second.</summary>
    private const int EntriesMax = 10_000;

    /// <summary>The same limit in bytes of entries.</summary>
    private const int BytesMax = 16 * 1024 * 1024;

    /// <summary>The same limit in reads, for a node with many small topics.</summary>
    private const int ReadsMax = 200;

    /// <summary>A part also ends with the entry in which it has found so many messages.</summary>
    private const int MatchesMax = 100;

    /// <summary>The topics that are searched side by side. Each takes 45 bytes of the cursor.
    /// </summary>
    private const int PlacesMax = 24;

    private const int PageEntries = 500;

    /// <summary>A cursor names a topic by the beginning of its id.</summary>
    private readonly SortedDictionary<long, TopicRef> _topics =
        new(topics.DistinctBy(TagOf).ToDictionary(TagOf));

    private readonly List<Place> _places = [];
    private long _scanned;
    private long _total;

    /// <summary>The highest tag of the topics that have been begun.</summary>
    private long _begun = -1;

    /// <exception cref="GossipException">cursor-invalid, store-…, stopped.</exception>
    public async Task<SearchPage> ContinueAsync(string? cursor, CancellationToken stop)
    {
        Restore(cursor);
        foreach (var topic in cursor is null ? topics : [])
        {
            _total += (await storage.AskAsync(store => store.StatisticsAsync(topic.Id, stop))
                .ConfigureAwait(false)).Entries;
        }

        List<FoundMessage> found = [];
        var (end, bytes) = (_scanned + EntriesMax, 0L);
        for (var reads = 0;
            reads < ReadsMax && _scanned < end && bytes < BytesMax && found.Count < MatchesMax
                && ChooseNext() is { } place;
            reads++)
        {
            var topic = _topics[place.Tag];
            var page = await new TopicReader(storage, watermarks, topic.Id)
                .ReadBeforeAsync(place.Before, PageEntries, stop).ConfigureAwait(false);
            foreach (var read in page.Reverse().TakeWhile(_ => found.Count < MatchesMax))
            {
                found.AddRange(FoundMessage.In(topic, read, Matches).Select(m => m.Detach()));
                (place.Before, place.Time) = (read.Position, read.Entry.Header.Time);
                (_scanned, bytes) = (_scanned + 1, bytes + read.Entry.Size);
            }

            if (page.IsEmpty || place.Before == 1)
            {
                _places.Remove(place);
            }
        }

        found = FoundMessage.InOrder(found);
        found.Reverse();
        return ChooseNext() is null
            ? new(found, _scanned, _scanned, Next: null)
            : new(found, _scanned, Math.Max(_scanned, _total), Save());
    }

    private static long TagOf(TopicRef topic) => (long)(topic.Id.Hash.A >> 1);

    private static bool Contains(string? value, string part) =>
        value?.Contains(part, StringComparison.OrdinalIgnoreCase) == true;

    /// <summary>JSON escapes quotes, and usually all characters outside ASCII.</summary>
    private static string? Unescape(string data) => !data.Contains('\\', StringComparison.Ordinal)
        ? null
        : JsonEscape().Replace(data, escape => escape.ValueSpan is [_, var character]
            ? $"{character}"
            : $"{(char)Convert.ToUInt16(escape.Value[2..], 16)}");

    [GeneratedRegex("""\\(?:u[0-9a-fA-F]{4}|["\\/])""")]
    private static partial Regex JsonEscape();

    private bool Matches(Payload message) =>
        Contains(message.HeaderOf(Buckets.KeyHeader), text)
        || Contains(message.HeaderOf(Payload.MessageIdHeader), text)
        || Contains(message.HeaderOf(Payload.SubjectHeader), text)
        || (Contains(ContentTypes.Of(message), text)
            && Contains(ContentTypes.TypeNameIn(message.Headers), text))
        || (Encoding.UTF8.GetString(message.Data.Span) is var data
            && (Contains(data, text) || Contains(Unescape(data), text)));

    /// <summary>Returns null when all topics are finished.</summary>
    private Place? ChooseNext()
    {
        foreach (var tag in
            _topics.Keys.Where(tag => tag > _begun).Take(PlacesMax - _places.Count).ToList())
        {
            _places.Add(new(tag) { Before = long.MaxValue, Time = long.MaxValue });
            _begun = tag;
        }

        return _places.MaxBy(place => place.Time);
    }

    private string Save() => string.Join(
        '.',
        new[] { _scanned, _total, _begun }
            .Concat(_places.SelectMany(place => new[] { place.Tag, place.Before, place.Time }))
            .Select(number => number.ToString("x", CultureInfo.InvariantCulture)));

    private void Restore(string? cursor)
    {
        if (cursor is null)
        {
            return;
        }

        var rows = cursor.Split('.').Select(Parse).Chunk(3).ToList();
        if (rows is not [[>= 0 and < long.MaxValue / 2 and var scanned, var total, var begun], ..]
            || rows.Count > PlacesMax + 1 || rows[^1].Length < 3)
        {
            throw Invalid();
        }

        // A topic may have been left since, and a caller may name one that it cannot read.
        (_scanned, _total, _begun) = (scanned, total, begun);
        _places.AddRange(
            from row in rows.Skip(1).DistinctBy(row => row[0])
            where _topics.ContainsKey(row[0]) && row[0] <= begun && row[1] > 0
            select new Place(row[0]) { Before = row[1], Time = row[2] });

        static long Parse(string digits) => long.TryParse(
            digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw Invalid();

        static GossipException Invalid() => new(
            GossipErrorCodes.CursorInvalid,
            "The cursor is not one of a search. Use the value of next from the last answer, or "
            + "leave it out to begin again.");
    }

    /// <summary>The position and the time of the oldest entry that was read in a topic.</summary>
    private sealed class Place(long tag)
    {
        public long Tag => tag;

        public long Before { get; set; }

        public long Time { get; set; }
    }
}

/// <summary>A part of a search.</summary>
/// <param name="Messages">What this part has found, the newest first.</param>
/// <param name="Scanned">The entries that all parts have read so far.</param>
/// <param name="Total">An estimate of the entries in all parts.</param>
/// <param name="Next">Continues the search on this node; null at its end.</param>
internal sealed record SearchPage(
    List<FoundMessage> Messages, long Scanned, long Total, string? Next);
