using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Storage;

/// <summary>
/// The tables of one seat in a shared database. It lets the statements of a store run unchanged, by
/// giving their tables and indexes the seat's prefix, and it fences every write.
/// </summary>
/// <param name="shared">The database.</param>
/// <param name="seat">The seat, as it was taken.</param>
/// <param name="use">Why it was taken.</param>
/// <param name="list">The object id of the list of seats.</param>
internal sealed partial class SeatDatabase(SharedDatabase shared, Seat seat, SeatUse use, long list)
    : SharedDatabase(shared)
{
    /// <summary>A store has about 200 statements. More would mean that some contain values.
    /// </summary>
    private const int StatementsMax = 1024;

    private readonly ConcurrentDictionary<string, string> _translated = new(StringComparer.Ordinal);

    public Seat Seat => seat;

    /// <summary>Whether the statements use a <see cref="SeatCopy"/> instead of the seat.</summary>
    public bool IsCopy => use == SeatUse.Read && seat.Format < PostgresSchema.Version;

    /// <summary>
    /// With both writers, the list, the <see cref="ISeatReader"/> and the two of the
    /// <see cref="PostgresPacketChannel"/>, an instance has eight connections.
    /// </summary>
    public override int ReadersMax => use == SeatUse.Run ? 2 : 0;

    /// <summary>A statement that names a table in another way fails, because there is none.
    /// </summary>
    public static string AddPrefix(string sql, string prefix) => Names().Replace(sql, match =>
    {
        var (before, name) = (match.Groups["before"].Value, match.Groups["name"].Value);
        return before.StartsWith("INDEX", StringComparison.Ordinal) ? $"{before}{prefix}{name}"
            : !SeatSchema.StoreTables.Contains(name) ? match.Value
            : before.Length == 0 ? $"{prefix}{name}"
            : $"{before}{SeatSchema.Name}.{prefix}{name}";
    });

    public override string Translate(string sql)
    {
        if (!_translated.TryGetValue(sql, out var translated))
        {
            var prefix = IsCopy ? SeatCopy.PrefixOf(seat) : SeatSchema.PrefixOf(seat.Id);
            translated = AddPrefix(sql, prefix);
            if (_translated.Count < StatementsMax)
            {
                _translated[sql] = translated;
            }
        }

        return translated;
    }

    public override string? CreateWriteCheck(PostgresConnection connection) =>
        SeatSchema.CreateCheck(connection, seat, list);

    /// <summary>Finds a name after a keyword that introduces a table, or before a column.</summary>
    [GeneratedRegex(
        @"\b(?<before>(?:FROM|JOIN|INTO|UPDATE|TABLE|EXISTS|ON|INDEX)\s+)(?<name>[a-z_]+)\b(?!\.)"
        + @"|(?<![\w.])(?<name>[a-z_]+)(?=\.)")]
    private static partial Regex Names();
}
