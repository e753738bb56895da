using System.Globalization;
using Gossip.Actors.Features.SharedDatabase.Registry;
using Gossip.Actors.Features.SharedDatabase.Rules;

namespace Gossip.Actors.Features.SharedDatabase.Import;

/// <summary>
/// Records which old seats and topics the shared store knows, and ends an old seat. All records are
/// rows of <c>meta</c> with the id of that seat.
/// </summary>
internal sealed class OldSeats(ImportSession session, SeatUser user)
{
    /// <summary>Has the stamp with which a seat was found complete, and the time of that.</summary>
    public const string DoneNote = "import-done";

    /// <summary>Has the new seat that continues an old one, and how often that had been used.
    /// </summary>
    private const string HeirNote = "import-heir";

    /// <summary>Lists the topics of a seat, and lets its application find its rows.</summary>
    /// <exception cref="StoreException">It cannot be imported.</exception>
    public List<OldTopic> Open(Seat seat, string database)
    {
        if (seat.Format is not (0 or OldTopic.Format))
        {
            throw Refuse($"Seat {seat.Id} has the unknown format {seat.Format}.");
        }

        SeatSchema.ThrowUnlessComplete(session, seat, database);
        SeatConsumers.Enroll(session, seat.Id, user.Network, seat.Application);

        // An instance of 0.6.0 can delete the seat. Its key then stays, and its rows are deleted.
        session.Run(
            "INSERT INTO former_seats(seat, network, did, private_key) "
            + "SELECT id, network, ?2, private_key FROM seats WHERE id = ?1 ON CONFLICT DO NOTHING",
            seat.Id, seat.Did.Key.ToArray());
        return OldTopic.List(session, seat);
    }

    /// <summary>
    /// The import would merge a topic that the regions keep apart. The settings of another
    /// application are unknown, so a topic also counts as such if no entry has left its region.
    /// </summary>
    /// <exception cref="StoreException">Seats in different regions have such a topic.</exception>
    public void ThrowIfKeptApart(IEnumerable<Seat> seats, IEnumerable<OldTopic> topics)
    {
        var regions = (
            from seat in seats
            where seat.Format > 0
            let region = session.Scalar(
                $"SELECT value FROM {OldTopic.PrefixOf(seat)}meta WHERE key = 'region'") as string
            where region is not null
            select (seat.Did, region)).ToDictionary();
        var known = topics.Where(old => regions.ContainsKey(old.Seat.Did));
        foreach (var holders in known.GroupBy(old => old.Ref.Name))
        {
            var own = user.RegionOf(holders.Key);
            var all = holders.Select(old => regions[old.Seat.Did])
                .Concat(own is null or "" ? [] : [own]).Distinct().ToList();
            if (all.Count > 1 && (own != "" || StaysInRegions([.. holders], regions)))
            {
                throw Refuse(
                    $"Instances in different regions ('{string.Join("', '", all)}') keep the topic "
                    + $"'{holders.Key}' apart. Leave it in all but one of them, or let all "
                    + "exchange it.");
            }
        }
    }

    /// <summary>Lists the seats with the keys of their topics that the shared store knows.
    /// </summary>
    public HashSet<(long Seat, string Note)> ReadJoined(IEnumerable<Seat> seats) =>
    [
        .. session
            .Rows(
                "SELECT seat, key FROM meta WHERE seat = ANY(?1) AND starts_with(key, ?2)",
                seats.Select(seat => seat.Id).ToArray(), OldTopic.NotePrefix)
            .Select(row => (row.GetInt64(0), row.GetString(1))),
    ];

    /// <summary>
    /// Makes old seats members of a shared topic, each only once. Their applications then keep the
    /// topic, and nothing is deleted there until each has stated its limits.
    /// </summary>
    public void Join(List<OldTopic> holders) => session.Transact(() =>
    {
        var (id, name) = holders[0].Ref;
        session.LimitIdleTime();
        session.Lock(SharedLock.Members, 0);
        if (TopicCopy.Find(session, user.Network, id) is not { } topic
            || session.Scalar("SELECT 1 FROM leftovers WHERE topic = ?1 AND seat = 0", topic) is 1)
        {
            throw new StoreException(
                StoreFault.Io, $"The topic '{name}' is being deleted during its import.")
            {
                IsTransient = true,
            };
        }

        foreach (var old in holders.Where(old => session.Change(
            "INSERT INTO meta(seat, key, value) VALUES(?1, ?2, '') ON CONFLICT DO NOTHING",
            old.Seat.Id, old.Note) == 1))
        {
            session.Run(
                "INSERT INTO seat_topics(seat, id, name, number, application, did) "
                + "VALUES(?1, ?2, ?3, ?4, ?5, ?6) ON CONFLICT DO NOTHING",
                old.Seat.Id, id.Hash.ToArray(), name.Value, topic, old.Seat.Application,
                old.Seat.Did.Key.ToArray());
            new OldRows(session, old, topic).CopyMarks();
        }
    });

    /// <summary>Returns the number of the shared topic; null if the application has left it.
    /// </summary>
    public long? FindMembership(OldTopic old) => (long?)session.Scalar(
        "SELECT number FROM seat_topics WHERE seat = ?1 AND id = ?2",
        old.Seat.Id, old.Ref.Id.Hash.ToArray());

    /// <summary>
    /// Lets a new seat continue the vacant old one that an instance of 0.6.0 would have taken. It
    /// also gets the bans and the members that the old seats of its application remember.
    /// </summary>
    public void Succeed(Seat own, SeatList list) => session.Transact(() =>
    {
        // A seat is new until it has topics, because its first start may have been killed.
        if (session.Scalar("SELECT 1 FROM seat_topics WHERE seat = ?1 LIMIT 1", own.Id) is not null)
        {
            return;
        }

        var seats = list.Seats
            .Where(seat => seat.Format == OldTopic.Format && seat.Application == own.Application)
            .OrderBy(seat => seat.SinceUse).ToList();
        foreach (var prefix in seats.Select(OldTopic.PrefixOf))
        {
            session.Run(
                $"INSERT INTO exclusions(seat, did, kind, reason, since, until) SELECT {own.Id}, "
                + $"did, kind, reason, since, until FROM {prefix}exclusions "
                + "ON CONFLICT DO NOTHING");
            session.Run(
                $"INSERT INTO cluster_members(seat, did, seen) SELECT {own.Id}, did, seen "
                + $"FROM {prefix}cluster_members ON CONFLICT DO NOTHING");
        }

        _ = seats.Exists(seat => IsHeir(own, seat)) || seats.Where(list.IsUnoccupied).Any(seat =>
            session.Change(
                "INSERT INTO meta(seat, key, value) VALUES(?1, ?2, ?3) ON CONFLICT DO NOTHING",
                seat.Id, HeirNote, $"{own.Id} {seat.Runs}") == 1);
    });

    public bool IsHeir(Seat own, Seat old) =>
        session.ReadNote(old.Id, HeirNote) == $"{own.Id} {old.Runs}";

    /// <summary>Whether a seat that had topics has none left, as after its application was retired.
    /// </summary>
    public bool IsForgotten(Seat seat) =>
        session.Scalar("SELECT 1 FROM seat_topics WHERE seat = ?1 LIMIT 1", seat.Id) is null;

    /// <summary>Returns for how long a vacant seat has been imported completely; null if it is not.
    /// </summary>
    public TimeSpan? MeasureCompletion(Seat seat, string stamp)
    {
        var now = (long)session.Scalar($"SELECT {OldRows.Now}")!;
        if (session.ReadNote(seat.Id, DoneNote)?.Split(' ') is [var noted, var since]
            && noted == stamp)
        {
            return TimeSpan.FromMilliseconds(now - long.Parse(since, CultureInfo.InvariantCulture));
        }

        if (!OldTopic.List(session, seat).TrueForAll(old => session.ReadNote(seat.Id, old.Note)
            is { } note && (note == stamp || FindMembership(old) is null)))
        {
            return null;
        }

        session.WriteNote(seat.Id, DoneNote, $"{stamp} {now}");
        return TimeSpan.Zero;
    }

    /// <summary>
    /// Drops the tables of a seat, unless it has changed. It remains as an ordinary vacant seat,
    /// with its key and its rows.
    /// </summary>
    public bool TryDrop(Seat seat, string stamp)
    {
        Invariant.Holds(seat.Format < Seat.OneStoreFormat, "only an old seat has tables to drop");
        var isDropped = false;
        session.Transact(() =>
        {
            // This waits for the seat's running commit, and the new number refuses later ones.
            session.Scalar(
                "SELECT 1 FROM pg_advisory_xact_lock(?1, ?2)", SeatSchema.LockClass, (int)seat.Id);
            isDropped = OldTopic.ReadStamp(session, seat) == stamp && session.Change(
                "UPDATE seats SET format = ?3, number = number + 1, is_released = true "
                + "WHERE id = ?1 AND number = ?2",
                seat.Id, seat.Claim.Number, Seat.OneStoreFormat) == 1;
            if (isDropped)
            {
                SeatSchema.DropTables(session, OldTopic.PrefixOf(seat));
                SeatSchema.DropTables(session, $"copy{seat.Id}_");
                session.Run(
                    "DELETE FROM meta WHERE seat = ?1 AND starts_with(key, 'import')", seat.Id);
            }
        });
        return isDropped;
    }

    private bool StaysInRegions(List<OldTopic> holders, Dictionary<Did, string> regions)
    {
        var crossings = holders.SelectMany(old => session
            .Rows(
                $"SELECT DISTINCT author FROM {old.Prefix}logs WHERE topic = ?1 AND head > 0",
                old.Number)
            .Select(row => regions.GetValueOrDefault(Did.FromKey(SqlRowMapper.Bytes(row, 0))))
            .OfType<string>().Select(region => region != regions[old.Seat.Did]).ToList()).ToList();
        return crossings.Count > 0 && !crossings.Contains(true);
    }

    private static StoreException Refuse(string reason) => new(
        StoreFault.Io,
        "The seats that an earlier release has left in this database cannot be imported. "
        + $"{reason} Nothing was deleted. Continue with release 0.6.0.")
    {
        IsPermanent = true,
    };
}
