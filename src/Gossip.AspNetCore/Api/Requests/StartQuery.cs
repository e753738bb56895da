using System.Globalization;
using Gossip.Actors;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>Reads the query parameters that say where a reader starts.</summary>
internal sealed class StartQuery
{
    public static readonly string[] Names = ["after", "cursor", "since", "last"];

    private readonly IQueryCollection _query;

    /// <exception cref="ApiException">The query names several starts.</exception>
    public StartQuery(IQueryCollection query)
    {
        _query = query;

        // An empty cursor names no start. It only asks for cursors in the response.
        var given = Names.Where(name => name == "cursor" ? query[name] != "" && UsesCursors
            : query.ContainsKey(name)).ToList();
        if (given.Count > 1)
        {
            throw ApiException.Invalid("query-invalid",
                $"The parameters {given[0]} and {given[1]} both say where to start. Use one.");
        }
    }

    /// <summary>Whether the reader wants cursors, which every node understands.</summary>
    public bool UsesCursors => _query.ContainsKey("cursor");

    /// <summary>Whether the start is a position, or the beginning, and no cursors are used.
    /// </summary>
    public bool IsPlain => !Names.Skip(1).Any(_query.ContainsKey);

    /// <summary>Whether the start is a position of this node. Every node understands 0.</summary>
    public bool HasPosition => (string?)_query["after"] is { } text and not "0" && IsPosition(text);

    /// <summary>Reads the id of an event, which is a position or a cursor, or the word now.
    /// </summary>
    public static StartAt After(string id) => id == "now" ? StartAt.Now
        : IsPosition(id) ? After(RequestParameters.After(id)!.Value)
        : StartAt.After(id);

    private static bool IsPosition(string text) =>
        text != "now" && text.Length < GroupStartShape.CursorLengthMin;

    private static StartAt.AtOffset After(ReadPosition position) => new(
        position.Index >= ProtocolLimits.PayloadsPerEntryMax - 1
            ? new(position.Position, 0)
            : new(position.After, position.Index + 1));

    /// <summary>Reads the parameter last; null if it is absent.</summary>
    public int? Last(int max) => (string?)_query["last"] is not { } text ? null
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count)
            && count <= max ? count
        : throw ApiException.Invalid(
            "query-invalid", $"The parameter last must be from 0 to {max}, not '{text}'.");

    /// <summary>Reads the start, in which the parameter last counts messages.</summary>
    public StartAt Start(TimeProvider time) =>
        Last(int.MaxValue) is { } count ? StartAt.Last(count)
        : (string?)_query["since"] is { } since ? StartAt.Time(
            StartTime.Parse(since, time.GetUtcNow(), DateTimeStyles.AssumeUniversal)
            ?? throw ApiException.Invalid("query-invalid",
                $"The parameter since must be {StartTime.Forms}; not '{since}'. In a URL, write + "
                + "as %2B."))
        : (string?)_query["after"] is { } id ? After(id)
        : StartAt.After((string?)_query["cursor"]);
}
