using System.Collections.Immutable;
using System.Data.Common;
using Gossip.Actors.Features.SharedDatabase.Postgres;
using Gossip.Actors.Features.SharedDatabase.Rules;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Features.SharedDatabase.Registry;

/// <summary>The seats in a PostgreSQL database. All calls take turns on one connection.</summary>
/// <param name="database">The database.</param>
/// <param name="user">The instance.</param>
/// <param name="time">The node's clock.</param>
/// <param name="logger">Gets the warnings about the database.</param>
/// <remarks>
/// A restore replaces the list under a running instance. So every change names the object id of
/// the list that was opened, and changes nothing in another one.
/// </remarks>
internal sealed class PostgresSeatRegistry(
    SeatedDatabase database, SeatUser user, TimeProvider time, ILogger logger) : ISeatRegistry
{
    private const string Seats = $"{SeatSchema.Name}.seats";
    private const string LeftTopics = $"{SeatSchema.Name}.left_topics";

    /// <summary>
    /// Release 0.5.0 stores nothing that tells it from 0.6.0. But its sessions hold only the lock
    /// of the instance, and later ones also that of <see cref="PostgresConnection.Token"/>.
    /// </summary>
    private const string OutdatedInstances = $"""
        SELECT key FROM (SELECT key, count(*) OVER (PARTITION BY pid) AS held
            FROM ({PostgresSessions.Locks}) AS locks) AS sessions
        GROUP BY key HAVING max(held) = 1
        """;

    private const string Columns = $"""
        id, did, application, number, holder, occupant, runs, is_released,
        holder IN (SELECT key FROM ({PostgresSessions.Locks}) AS locks),
        extract(epoch FROM clock_timestamp() - renewed_at)::float8,
        extract(epoch FROM clock_timestamp() - used_at)::float8,
        address, format, topics_version, holder IN ({OutdatedInstances})
        """;

    private readonly SharedSession<SeatListSession> _turns = new(database, new(database));

    private long _list;
    private byte[] _secret = [];
    private int _renewedOn = 1;

    public SeatedDatabase Database => database;

    public SeatUser User => user;

    private SeatListSession Session => _turns.Session;

    private string IsOpenedList => $"'{Seats}'::regclass::oid = {_list}";

    private string IsHeld => $"id = ?1 AND number = ?2 AND holder = ?3 AND {IsOpenedList}";

    /// <summary>Reads the seats of a network from the list that has this object id.</summary>
    public static SeatList List(
        SqlSession session, SeatedDatabase database, string network, long list)
    {
        ImmutableArray<Seat> seats =
        [
            .. session.Rows(
                $"SELECT {Columns} FROM {Seats} WHERE network = ?1 AND tableoid::bigint = ?2 "
                + "ORDER BY id",
                network, list).Select(SeatOf),
        ];
        var (uptime, now) = session.Rows(
                "SELECT extract(epoch FROM clock_timestamp() - pg_postmaster_start_time())::float8,"
                + $" {AppendFunction.Now}")
            .Select(row => (row.GetDouble(0), row.GetInt64(1))).Single();

        // What has interrupted this instance may have kept the others from renewing. A promoted
        // standby, for example, has run for long.
        var reachable = Math.Min(uptime, database.SinceInterruption?.TotalSeconds ?? uptime);
        return new(seats, TimeSpan.FromSeconds(reachable), Seat.OneStoreFormat)
        {
            ServerTime = now,
        };
    }

    public Task<byte[]> OpenAsync(CancellationToken stop) => RunAsync(
        () =>
        {
            database.ThrowUnlessUtf8(Session);
            (_list, _secret, var hasMoved, var copy) = SeatSchema.Open(Session, database, user);
            if (copy == CopyChoice.Clear)
            {
                logger.CopyCleared(database.Name);
            }
            else if (hasMoved && copy == CopyChoice.None)
            {
                logger.DatabaseMoved(database.Name);
            }

            SeatPublications.Report(Session, logger);
            return _secret;
        },
        stop);

    /// <summary>
    /// Reads the member secret and the seats without writing anything. The secret is null if no
    /// instance has run in the network.
    /// </summary>
    public Task<(byte[]? Secret, SeatList List)> PeekAsync(CancellationToken stop) =>
        RunAsync<(byte[]?, SeatList)>(
            () =>
            {
                if (Session.Scalar($"SELECT to_regclass('{Seats}')::oid::bigint") is not long list)
                {
                    return (null, SeatList.Empty);
                }

                _list = list;
                return (SeatSchema.ReadSecret(Session, user.Network), List());
            },
            stop);

    public Task<SeatList> ListAsync(CancellationToken stop) => RunAsync(List, stop);

    /// <summary>
    /// A renewal that a crash of the server loses does no harm. It opens no transaction, in which
    /// the server would end the session of a frozen instance, and with it the lock of the seat.
    /// </summary>
    public Task<bool> RenewAsync(SeatRenewal renewal, CancellationToken stop) => RunAsync(
        () =>
        {
            Session.Change(
                $"UPDATE {Seats} SET renewed_at = now(), used_at = now(), address = ?4, "
                + $"topics_version = ?5 WHERE {IsHeld} "
                + "AND set_config('synchronous_commit', 'off', true) = 'off'",
                [.. KeyOf(renewal.Own), renewal.Address, renewal.TopicsVersion]);
            var wasInterrupted = _renewedOn != Session.Connections;
            _renewedOn = Session.Connections;
            return wasInterrupted;
        },
        stop);

    public Task<Seat> CreateAsync(Did did, string key, CancellationToken stop) => TransactAsync(
        () =>
        {
            Session.Run($"LOCK {Seats} IN ACCESS SHARE MODE");
            if (Session.Scalar($"SELECT {IsOpenedList}") is false)
            {
                throw PostgresTables.DescribeRestore(database.Name);
            }

            return Session.Rows(
                    $"INSERT INTO {Seats}(id, network, application, did, private_key, holder, "
                    + "occupant, format) VALUES(?1, ?2, ?3, ?4, ?5, ?6, ?6, ?7) "
                    + $"RETURNING {Columns}",
                    SeatSchema.DrawSeatId(Session), user.Network, user.Application, $"{did}", key,
                    user.Instance, Seat.OneStoreFormat)
                .Select(SeatOf).Single();
        },
        stop);

    public Task<Seat?> TryTakeAsync(Seat seen, SeatUse use, CancellationToken stop)
    {
        var occupy = use == SeatUse.Run
            ? ", occupant = ?2, runs = runs + 1, used_at = now(), address = ''"
            : "";
        return TransactAsync(
            () => !TryLock(seen) ? null : Session.Rows(
                $"UPDATE {Seats} SET number = number + 1, holder = ?2, is_released = false, "
                + $"renewed_at = now(){occupy} WHERE id = ?1 RETURNING {Columns}",
                seen.Id, user.Instance).Select(SeatOf).Single(),
            stop);
    }

    public Task ReleaseAsync(Seat taken, CancellationToken stop) => RunAsync(
        () => Session.Change(
            $"UPDATE {Seats} SET is_released = true, "
            + $"used_at = CASE WHEN holder = occupant THEN now() ELSE used_at END WHERE {IsHeld}",
            KeyOf(taken)),
        stop);

    public Task<bool> TryDeleteAsync(Seat seen, CancellationToken stop) => TransactAsync(
        () => TryLock(seen) && Session.Change($"DELETE FROM {Seats} WHERE id = ?1", seen.Id) == 1,
        stop);

    public Task<string?> ReadKeyAsync(Seat seat, CancellationToken stop) => RunAsync(
        () => (string?)Session.Scalar($"SELECT private_key FROM {Seats} WHERE id = ?1", seat.Id),
        stop);

    public Task<SharedStore> OpenStoreAsync(Seat own, CancellationToken stop) => database.RunAsync(
        () => new OneStoreDatabase(database, own, _list).Open(user.Describe(own), time), stop);

    /// <summary>The notes are rows beside those of <see cref="SeatPlaces"/>, for the same reason.
    /// </summary>
    public Task<ImmutableArray<string>> ChangeNotesAsync(
        NoteChanges changes, CancellationToken stop) => RunAsync<ImmutableArray<string>>(
        () =>
        {
            const string OfNetwork = "network = ?1 AND application = ''";
            var prefix = $"note {Uri.EscapeDataString(user.Application)} ";
            if (!changes.IsEmpty)
            {
                Session.Change(
                    $"WITH removed AS (DELETE FROM {LeftTopics} WHERE {OfNetwork} "
                    + $"AND name = ANY(?3) AND {IsOpenedList}) INSERT INTO {LeftTopics} "
                    + $"SELECT ?1, '', unnest(?2) WHERE {IsOpenedList} ON CONFLICT DO NOTHING",
                    user.Network, NamesOf(changes.Added), NamesOf(changes.Removed));
            }

            var rows = Session.Rows(
                $"SELECT name FROM {LeftTopics} WHERE {OfNetwork} AND starts_with(name, ?2)",
                user.Network, prefix);
            return [.. rows.Select(row => row.GetString(0)[prefix.Length..])];

            string[] NamesOf(ImmutableArray<string> notes) => [.. notes.Select(n => prefix + n)];
        },
        stop);

    public Task<IPacketChannel> OpenChannelAsync(Action<byte[]> received) =>
        PostgresPacketChannel.OpenAsync(database, _secret, user.Instance, received);

    public ValueTask DisposeAsync()
    {
        _turns.Dispose();
        return ValueTask.CompletedTask;
    }

    private static object?[] KeyOf(Seat seat) => [seat.Id, seat.Claim.Number, seat.Claim.Instance];

    private static Seat SeatOf(DbDataReader row) =>
        new(row.GetInt64(0), Did.Parse(row.GetString(1)), row.GetText(2))
        {
            Claim = new(row.GetInt64(3), row.GetInt64(4)),
            Occupant = row.GetInt64(5),
            Runs = row.GetInt64(6),
            IsReleased = row.GetBoolean(7),
            IsLocked = row.GetBoolean(8),
            SinceRenewal = TimeSpan.FromSeconds(row.GetDouble(9)),
            SinceUse = TimeSpan.FromSeconds(row.GetDouble(10)),
            Address = row.GetText(11),
            Format = row.GetInt32(12),
            TopicsVersion = row.GetInt64(13),
            HasOutdatedHolder = row.GetBoolean(14),
        };

    /// <summary>A list that was restored under this instance is empty for it.</summary>
    private SeatList List() => List(Session, database, user.Network, _list);

    /// <summary>
    /// Waits for the seat's running commit, and keeps later ones waiting until the transaction
    /// ends. Returns whether the seat is still unoccupied.
    /// </summary>
    private bool TryLock(Seat seen)
    {
        Session.Scalar(
            "SELECT 1 FROM pg_advisory_xact_lock(?1, ?2)", SeatSchema.LockClass, (int)seen.Id);
        return List().IsStillUnoccupied(seen);
    }

    private Task<T> TransactAsync<T>(Func<T> work, CancellationToken stop) => RunAsync(
        () =>
        {
            T result = default!;
            Session.Transact(() => result = work());
            return result;
        },
        stop);

    private Task<T> RunAsync<T>(Func<T> work, CancellationToken stop) =>
        _turns.RunAsync(work, stop);
}
