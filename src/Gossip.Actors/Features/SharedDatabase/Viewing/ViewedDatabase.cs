using System.Text;
using Gossip.Actors.Features.SharedDatabase.Postgres;
using Gossip.Actors.Features.SharedDatabase.Registry;
using Npgsql;

namespace Gossip.Actors.Features.SharedDatabase.Viewing;

/// <summary>
/// The shared tables of one network, as a viewer without a seat uses them. The viewer has the
/// durable topics of all seats, and no rows of its own.
/// </summary>
/// <param name="connections">Unless they may be read-only, the sessions can write.</param>
/// <param name="network">The network.</param>
internal sealed class ViewedDatabase(PostgresConnections connections, string network)
    : SeatedDatabase(connections, instance: 0)
{
    /// <summary>No row has this seat.</summary>
    public const long Seat = -1;

    /// <summary>Takes the place of a seat's topics. Of several regions, it has the first.</summary>
    private readonly string _topics = $"""
        (SELECT {Seat} AS seat, id, name, number, NULL::bigint AS own_incarnation FROM topics v
        WHERE network = {Quote(network)} AND NOT starts_with(name, '{TopicName.MemoryPrefix}')
            AND EXISTS(SELECT FROM seat_topics WHERE number = v.number)
            AND NOT EXISTS(SELECT FROM topics o JOIN seat_topics USING (number)
                WHERE o.network = v.network AND o.id = v.id AND number < v.number))
        """;

    public string Network => network;

    /// <summary>It must leave the server's connections to the instances.</summary>
    public override int ReadersMax => 2;

    /// <summary>A frozen viewer must neither block instances nor hold a snapshot.</summary>
    protected override string SessionSetup => $"""
        SET application_name = 'gossip-viewer';
        SET default_transaction_read_only = {(Connections.MayBeReadOnly ? "on" : "off")};
        SET idle_in_transaction_session_timeout = '{(Connections.MayBeReadOnly ? 20 : 5)}s';
        SET search_path TO {SeatSchema.Name};
        {SeatAccess.UseOwnerRole}
        """;

    /// <summary>Returns the same database with connections that can write.</summary>
    public ViewedDatabase ForWriting() => new(new(Connections.Connector), network);

    /// <summary>Before PostgreSQL 16, a subquery needs an alias.</summary>
    public override string Translate(string sql) => SeatRows.Apply(
        sql.Replace($"{SeatRows.Topics} WHERE", $"{_topics} own WHERE", StringComparison.Ordinal)
            .Replace(SeatRows.Topics, _topics, StringComparison.Ordinal)
            .Replace(
                SeatRows.InTopicAnd,
                $"EXISTS(SELECT FROM {_topics} j WHERE j.number = topic LIMIT 1 OFFSET 0) AND ",
                StringComparison.Ordinal),
        Seat);

    public override Exception Map(Exception e) =>
        e is not PostgresException { SqlState: PostgresErrorCodes.InsufficientPrivilege }
            ? base.Map(e)
            : Reword(e, Connections.MayBeReadOnly
                ? $"refuses this role, which needs USAGE on the schema {SeatSchema.Name} and "
                    + "SELECT on its tables"
                : "lets this role only read, so nothing was changed. Use the role of the service");

    /// <summary>In hexadecimal, no character can end the text or look like a parameter.</summary>
    private static string Quote(string text)
    {
        var digits = Convert.ToHexString(Encoding.UTF8.GetBytes(PostgresText.Escape(text)));
        return $"convert_from(decode('{digits}', 'hex'), 'UTF8')";
    }
}
