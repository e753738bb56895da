using System.Globalization;
using System.Text.Json;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// Gives a row that sets or cancels a timer a version, which orders it among the node's schedules.
/// It is stored as the header of latest values, which does not count as content: a relay of 0.6.0
/// publishes it, and its message must still be recognized as a retry.
/// </summary>
internal static class RowVersions
{
    public const string Header = "gossip-version";

    private const string KeyHeader = "gossip-key";

    /// <summary>A message with the key of a latest value keeps its own version.</summary>
    public static RowContent Stamp(RowContent content, DbOutbox outbox, string topic, string name)
    {
        if (content.Headers.ContainsKey(KeyHeader))
        {
            return content;
        }

        var version = outbox.IsNodeless
            ? LatestWrite.VersionAt(outbox.Time.GetUtcNow())
            : OutboxTimers.NextVersion(outbox.Node, topic, name);
        var headers = content.Headers.ToDictionary();
        headers[Header] = version.ToString(CultureInfo.InvariantCulture);
        return content with { Headers = headers };
    }

    public static RowContent Strip(RowContent content) => HasStamp(content)
        ? content with { Headers = content.Headers.Where(h => h.Key != Header).ToDictionary() }
        : content;

    public static bool IsStamped(string text) => TryParse(text) is { } content && HasStamp(content);

    /// <summary>Without the header, as up to 0.6.0, a random message id has the call's time.
    /// </summary>
    public static long? Of(RowContent content) =>
        HasStamp(content)
        && long.TryParse(content.Headers[Header], CultureInfo.InvariantCulture, out var version)
            ? version
            : content.HasRandomId && content.Headers["message-id"] is var id && id[12] == '7'
                ? 1000 * long.Parse(id[..12], NumberStyles.HexNumber, CultureInfo.InvariantCulture)
                : null;

    /// <summary>Returns null for a malformed row, which fails when it is published.</summary>
    public static RowContent? TryParse(string text)
    {
        try
        {
            return RowContent.Parse(text);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Lets the rows that have a delay key replace or cancel the node's schedules.
    /// </summary>
    public static Task SupersedeAsync(
        DbOutbox outbox, string topic, IEnumerable<OutboxMessage> rows, CancellationToken stop)
    {
        var versions = rows.Where(row => RowContent.InstructionsIn(row.Headers).Replaces)
            .Select(row => (row.MessageId, Version: Of(RowContent.Parse(row.Headers))))
            .Where(row => row.Version is not null).GroupBy(row => row.MessageId)
            .ToDictionary(named => named.Key, named => named.Max(row => row.Version!.Value));
        return versions.Count == 0
            ? Task.CompletedTask
            : OutboxTimers.SupersedeAsync(
                outbox.Node, topic, outbox.Databases.Identity, versions, stop);
    }

    private static bool HasStamp(RowContent content) =>
        content.Headers.ContainsKey(Header) && !content.Headers.ContainsKey(KeyHeader);
}
