using System.Globalization;
using Gossip.Actors.Features.SharedDatabase.Rules;

namespace Gossip.Actors.Features.SharedDatabase.Registry;

/// <summary>The side effects of a vacant seat that a running instance has taken over.</summary>
/// <param name="Name">The subscription <c>effects/TYPE/AUTHOR/LAST</c>.</param>
/// <param name="Position">The position up to which they are done.</param>
internal sealed record InheritedEffects(string Name, long Position)
{
    /// <summary>The position of the last entry that the vacant seat has written.</summary>
    public long Last => long.Parse(Name.Split('/')[^1], CultureInfo.InvariantCulture);

    /// <summary>Whether a key is that of the vacant seat.</summary>
    public bool IsBy(Did author) => Name.Split('/')[^2] == SeatEffects.Abbreviate(author);
}

/// <summary>
/// Hands the pending <c>OnStoredAsync</c> calls of a vacant seat to a running one. One transaction
/// moves the seat's subscription <c>effects/TYPE</c> past its last entry, and gives the running
/// seat a subscription for the entries in between. So each call is the duty of exactly one seat.
/// </summary>
internal static class SeatEffects
{
    /// <summary>The key in <c>meta</c> of the last taking whose instance began side effects.
    /// </summary>
    private const string TakingKey = "effects_taking";

    private const string Own = $"topic = ?1 AND {SeatRows.And}name = ?2";

    /// <summary>Selects the inherited subscriptions of the class whose own one is ?2.</summary>
    private const string IsInherited = "substr(name, 1, length(?2) + 1) = ?2 || '/'";

    /// <summary>Selects rows of seat ?3, unless an instance runs in it since taking ?4.</summary>
    private const string OfVacant = "topic = ?1 AND seat = ?3 AND (SELECT CAST(value AS bigint) "
        + $"FROM meta m WHERE m.seat = ?3 AND m.key = '{TakingKey}') <= ?4";

    /// <summary>128 bits, so that the name of a subscription stays within its limit.</summary>
    public static string Abbreviate(Did author) =>
        Convert.ToHexStringLower(author.Key.ToArray().AsSpan(0, 16));

    /// <summary>
    /// Call it before a class stores events. It ends takeovers from this seat, and lets a seat
    /// without pending calls skip the entries of the others.
    /// </summary>
    public static void Begin(SqlSession session, long topic, string name, Seat own, long followed)
    {
        var taking = own.Claim.Number.ToString(CultureInfo.InvariantCulture);
        session.Transact(() => session.SetMeta(TakingKey, taking));
        if (!(FindLastPosition(session, topic, own.Did) > FindPosition(session, topic, own, name)))
        {
            session.Transact(
                () => SeatSubscriptions.Write(session, topic, own.Id, new(name, followed)));
        }
    }

    /// <summary>Takes over what a vacant seat has left of a class, unless another seat was first.
    /// </summary>
    public static void TakeOver(SqlSession session, long topic, string name, Seat vacant)
    {
        var last = FindLastPosition(session, topic, vacant.Did);
        if (!(last > FindPosition(session, topic, vacant, name))
            && ReadInherited(session, topic, vacant.Id, name).Count == 0)
        {
            return;
        }

        var shared = (ISharedSession)session;
        Invariant.Holds(vacant.Id != shared.Seat.Id, "a seat never takes over from itself");
        object?[] key = [topic, name, vacant.Id, vacant.Claim.Number];
        var inherited = FormattableString.Invariant($"{name}/{Abbreviate(vacant.Did)}/{last}");
        session.Transact(() =>
        {
            // The lock of this row orders the takeovers and the start of the seat's next instance.
            shared.LimitIdleTime();
            session.Run(
                $"INSERT INTO meta(seat, key, value) VALUES(?1, '{TakingKey}', '0') "
                + "ON CONFLICT(seat, key) DO UPDATE SET value = meta.value",
                vacant.Id);
            session.Run(
                $"UPDATE subscriptions SET seat = ?5 WHERE {OfVacant} AND {IsInherited}",
                [.. key, shared.Seat.Id]);
            const string IsPending = $"{OfVacant} AND name = ?2 AND position < ?5";
            session.Run(
                $"INSERT INTO subscriptions({SeatRows.Column}topic, name, position) "
                + $"SELECT {SeatRows.Value}topic, ?6, position FROM subscriptions "
                + $"WHERE {IsPending} ON CONFLICT DO NOTHING",
                [.. key, last, inherited]);
            session.Run(
                $"UPDATE subscriptions SET position = ?5 WHERE {IsPending}", [.. key, last]);
        });
    }

    public static List<InheritedEffects> ReadInherited(
        SqlSession session, long topic, long seat, string name) =>
    [
        .. session
            .Rows(
                "SELECT name, position FROM subscriptions WHERE topic = ?1 AND seat = ?3 "
                + $"AND {IsInherited} ORDER BY position",
                topic, name, seat)
            .Select(row => new InheritedEffects(row.GetText(0), row.GetInt64(1))),
    ];

    /// <summary>Returns false if another seat has them now, or an operator has removed them.
    /// </summary>
    public static bool TrySave(SqlSession session, long topic, InheritedEffects effects)
    {
        var (name, position) = effects;
        if (session.Scalar($"SELECT 1 FROM subscriptions WHERE {Own}", topic, name) is null)
        {
            return false;
        }

        session.Transact(() => session.Run(
            position < effects.Last
                ? $"UPDATE subscriptions SET position = ?3 WHERE {Own}"
                : $"DELETE FROM subscriptions WHERE {Own} AND position <= ?3",
            topic, name, position));
        return true;
    }

    /// <summary>Whether calls for a seat's events, or calls that it has inherited, are pending.
    /// </summary>
    public static bool ArePending(SqlSession session, Seat seat) => session
        .Rows(
            "SELECT topic, name, position FROM subscriptions "
            + $"WHERE (seat = ?1 AND name LIKE '{TopicMarks.Effects}%') OR name LIKE ?2",
            seat.Id, $"{TopicMarks.Effects}%/{Abbreviate(seat.Did)}/%")
        .Select(row => (Topic: row.GetInt64(0), Name: row.GetText(1), Position: row.GetInt64(2)))
        .ToList()
        .Exists(row => row.Name.AsSpan().Count('/') > 1
            || FindLastPosition(session, row.Topic, seat.Did) > row.Position);

    private static long? FindPosition(SqlSession session, long topic, Seat seat, string name) =>
        (long?)session.Scalar(
            "SELECT position FROM subscriptions WHERE topic = ?1 AND seat = ?2 AND name = ?3",
            topic, seat.Id, name);

    private static long FindLastPosition(SqlSession session, long topic, Did author) =>
        (long?)session.Scalar(
            "SELECT max((SELECT position FROM entries WHERE log = logs.number AND position > 0 "
            + "ORDER BY seq DESC LIMIT 1)) FROM logs WHERE topic = ?1 AND author = ?2",
            topic, author.Key.ToArray()) ?? 0;
}
