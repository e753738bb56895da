using System.Globalization;
using Gossip.Actors;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// The <see cref="OutboxMessage.LastError"/> of a row that is published and waits for peers. The
/// row counts no failure, so it keeps its place in the order and does not hold up its key.
/// </summary>
internal static class PublishedMark
{
    private const string Text =
        $"{GossipErrorCodes.AcksMissing}: The message is published, but too few peers have "
        + "acknowledged it. To list the peers that do not count, run: gossip topics";

    private const string BeforeVersion = $"{Text} | version ";

    /// <param name="version">The version with which the row has written a latest value.</param>
    public static string Create(long? version) => version is null
        ? Text
        : string.Create(CultureInfo.InvariantCulture, $"{BeforeVersion}{version}");

    public static bool IsOn(OutboxMessage row) => row is { Failures: 0, LastError: not null };

    public static long? VersionOf(OutboxMessage row) =>
        row.LastError?.StartsWith(BeforeVersion, StringComparison.Ordinal) == true
        && long.TryParse(
            row.LastError.AsSpan(BeforeVersion.Length), CultureInfo.InvariantCulture, out var found)
            ? found
            : null;
}
