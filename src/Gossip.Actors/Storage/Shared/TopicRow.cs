namespace Gossip.Actors.Storage.Shared;

/// <summary>
/// One of the rows that a topic has in a shared store, as a seat sees it. A topic gets a second row
/// only to keep regions apart, because the seats in different rows exchange messages only as peers.
/// </summary>
/// <param name="Number">The number of the row.</param>
/// <param name="Scope">Is empty until a seat limits the topic to its region.</param>
/// <param name="Region">The region of the seat that has created the row.</param>
internal sealed record TopicRow(long Number, string Scope, string Region)
{
    /// <summary>Begins the scope of a row that is being imported, which no seat may join yet.
    /// </summary>
    public const string ImportScope = "import ";

    private const string RegionPrefix = "region ";

    public bool IsBeingDeleted { get; init; }

    /// <summary>Whether the seat has this row.</summary>
    public bool IsOwn { get; init; }

    /// <summary>Whether a seat of its application has it.</summary>
    public bool IsOfApplication { get; init; }

    /// <summary>Whether any other seat has it.</summary>
    public bool HasOthers { get; init; }

    /// <summary>Returns the scope that the settings of a seat give a topic.</summary>
    public static string ScopeOf(SharedSeat seat, TopicName topic) => seat.RegionOf(topic) switch
    {
        null => FormattableString.Invariant($"seat {seat.Id}"),
        "" => "",
        var region => RegionPrefix + region,
    };

    /// <summary>A seat that does not limit a topic may exchange it with any region.</summary>
    public static bool Fits(string ofRow, string ofSeat) => ofRow == ofSeat
        || (ofSeat == "" && ofRow.StartsWith(RegionPrefix, StringComparison.Ordinal));

    public static ILookup<TopicId, TopicRow> Read(
        SqlSession session, SharedSeat seat, IEnumerable<TopicRef> topics)
    {
        const string Members = "EXISTS(SELECT 1 FROM seat_topics j WHERE j.number = t.number";
        var rows =
            from ids in SqlRowLists.Of(topics.Select(t => new object?[] { t.Id.Hash.ToArray() }))
            let count = ids.Values.Length
            from row in session.Rows(
                "SELECT id, number, scope, region, "
                + "EXISTS(SELECT 1 FROM leftovers WHERE topic = t.number), "
                + $"{Members} AND j.seat = ?{count + 1}), {Members} AND j.seat <> ?{count + 1}), "
                + $"{Members} AND j.application = ?{count + 2}) "
                + $"FROM topics t WHERE network = ?{count + 3} AND id IN ({ids.List}) "
                + $"AND scope NOT LIKE '{ImportScope}%'",
                [.. ids.Values, seat.Id, seat.Application, seat.Network])
            select (
                Id: new TopicId(SqlRowMapper.Id(row, 0).Hash),
                Row: new TopicRow(row.GetInt64(1), row.GetText(2), row.GetText(3))
                {
                    IsBeingDeleted = row.GetBoolean(4),
                    IsOwn = row.GetBoolean(5),
                    HasOthers = row.GetBoolean(6),
                    IsOfApplication = row.GetBoolean(7),
                });
        return rows.ToLookup(each => each.Id, each => each.Row);
    }

    /// <summary>
    /// Returns the row that a seat joins, or null if it needs a new one. A row that does not fit
    /// gets the seat's scope. So the seats of one region share one row, whatever their scopes are.
    /// </summary>
    public static TopicRow? Choose(IEnumerable<TopicRow> rows, string scope, string region)
    {
        var local = RegionPrefix + region;
        return rows.Select(row => (Row: row, Rank: RankOf(row))).Where(each => each.Rank > 0)
            .OrderBy(each => (each.Rank, each.Row.Number)).FirstOrDefault().Row;

        int RankOf(TopicRow row) => row switch
        {
            { IsOfApplication: true } when row.Fits(scope) => row.Scope == local ? 1 : 2,
            _ when row.Scope == scope => 3,
            _ when row.Scope == local && row.Fits(scope) => 4,
            { Scope: "" } when scope == local
                && (row.IsOfApplication || !row.HasOthers || row.Region == region) => 5,
            { IsOwn: true, HasOthers: false } => 6,
            _ => 0,
        };
    }

    public bool Fits(string scope) => Fits(Scope, scope);
}
