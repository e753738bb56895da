using System.Globalization;

namespace Gossip.Actors.Storage;

/// <summary>
/// Names, reads and writes the marks of a topic. A mark is a small fact that is stored as a
/// subscription, so every store and backup keeps it, and it is deleted with its topic. A name that
/// begins with a tab is hidden, and no user can choose it.
/// </summary>
/// <remarks>
/// The names are stored, and must not change. In a shared store, a mark belongs to one seat, unless
/// <see cref="IsShared"/> or <see cref="FindSubscription"/> says otherwise.
/// </remarks>
internal sealed class TopicMarks(IEntryStore store, TopicId topic)
{
    /// <summary>The first catch-up has not ended.</summary>
    public const string CatchingUp = "\tcatching-up";

    /// <summary>A replaced topic may get its name back at the next start.</summary>
    public const string Returned = "\treturned";

    /// <summary>The position up to which a hub has the messages.</summary>
    public const string Sent = "\tsent";

    /// <summary>The position up to which the messages were copied to another topic.</summary>
    public const string Forwarded = "\tforwarded";

    /// <summary>The older entries were searched for the events of entities.</summary>
    public const string SearchedEntities = "\tentities";

    /// <summary>The visible hold of latest values.</summary>
    public const string LatestHold = "latest/values";

    /// <summary>Begins the visible hold of an entity class.</summary>
    public const string EntityHold = "entities/";

    /// <summary>Begins the mark of an entity class whose events may have been removed.</summary>
    public const string RemovedEvents = $"{SearchedEntities}/";

    /// <summary>Begins the visible position of the side effects of an entity class.</summary>
    public const string Effects = "effects/";

    /// <summary>Begins all marks of latest values but their hold.</summary>
    public const string Latest = "\tlatest/";

    public const string LatestOptions = $"{Latest}options/";
    public const string LatestSnapshot = $"{Latest}snapshot/";
    public const string LatestCheck = $"{Latest}check/";

    /// <summary>Begins a range of withdrawn slots that were published again or discarded.</summary>
    public const string Withdrawn = "\twithdrawn/";

    /// <summary>Begins the record of a consumer or peer for which retention spares entries.
    /// </summary>
    public const string Holder = "\tholder/";

    /// <summary>Begins the history of a store from which entries were imported.</summary>
    public const string Origin = "\torigin/";

    /// <summary>Begins a position from which a topic actor can be replayed.</summary>
    public const string Replay = "\treplay/";

    /// <summary>Begins the last reset or removal of a subscription in a shared store.</summary>
    public const string Reset = "\treset/";

    /// <summary>Begins the withdrawn messages that a subscription had acknowledged.</summary>
    public const string Passed = "\tpassed/";

    /// <summary>Begins the messages that a subscription has handled in an imported seat.</summary>
    public const string Handled = "\thandled/";

    private static readonly string[] Shared =
        [EntityHold, SearchedEntities, Withdrawn, Forwarded, Sent, LatestSnapshot, Holder, Origin];

    private static readonly string[] OfSubscription = [Reset, Passed, Handled];

    public static bool IsHidden(string name) => name.StartsWith('\t');

    public static bool Is(string name, string kind) =>
        name.StartsWith(kind, StringComparison.Ordinal);

    /// <summary>
    /// Whether all seats have the same mark. It describes the stored entries, which any instance
    /// may have stored or deleted.
    /// </summary>
    public static bool IsShared(string name) => Array.Exists(Shared, kind => Is(name, kind));

    /// <summary>
    /// Returns the subscription with which a row is copied to the other seats of its application;
    /// null if it never is.
    /// </summary>
    public static string? FindSubscription(string row) =>
        Array.Find(OfSubscription, kind => Is(row, kind)) is { } prefix
            ? row[prefix.Length..].Split('\t')[0]
        : Is(row, Latest) ? LatestHold
        : Is(row, Replay) || !(IsHidden(row) || Is(row, Effects)) ? row
        : null;

    /// <summary>The name of a subscription has no control characters, so a tab can end it.
    /// </summary>
    public static string PrefixOf(string kind, string subscription) => $"{kind}{subscription}\t";

    /// <summary>Returns the mark for a range of a subscription's messages.</summary>
    public static ConsumerOffset Of(string kind, string subscription, MessageRange range)
    {
        var place = string.Create(
            CultureInfo.InvariantCulture, $"{range.Log.High}/{range.Log.Low}/{range.From.Seq}");
        var name = PrefixOf(kind, subscription) + place;
        return new(name, range.To.Seq) { Payloads = range.To.Index };
    }

    /// <summary>Reads a mark that <see cref="Of"/> has made.</summary>
    public static MessageRange RangeOf(ConsumerOffset mark)
    {
        var numbers = Array.ConvertAll(
            mark.Name.Split('\t')[^1].Split('/'),
            text => ulong.Parse(text, CultureInfo.InvariantCulture));
        return new(
            new(numbers[0], (uint)numbers[1]), new((long)numbers[2], 0),
            new(mark.Position, mark.Payloads));
    }

    /// <exception cref="StoreException">The store cannot be read.</exception>
    public async Task<List<ConsumerOffset>> ListAsync(string prefix, CancellationToken stop) =>
    [
        .. (await store.ReadersAsync(topic, stop).ConfigureAwait(false))
            .Where(mark => Is(mark.Name, prefix)),
    ];

    /// <summary>Lists what follows a prefix in the names of the marks.</summary>
    /// <exception cref="StoreException">The store cannot be read.</exception>
    public async Task<string[]> ReadAsync(string prefix, CancellationToken stop) =>
    [
        .. (await ListAsync(prefix, stop).ConfigureAwait(false))
            .Select(mark => mark.Name[prefix.Length..]),
    ];

    /// <summary>
    /// Changes what <see cref="ReadAsync"/> returns. It writes before it removes, so that a crash
    /// in between loses nothing.
    /// </summary>
    /// <exception cref="StoreException">The store cannot be used.</exception>
    public async Task ReplaceAsync(string prefix, string[] wanted, CancellationToken stop)
    {
        Invariant.Holds(IsHidden(prefix), "a prefix never removes the subscriptions of a user");
        var stored = await ReadAsync(prefix, stop).ConfigureAwait(false);
        foreach (var text in wanted.Except(stored))
        {
            await store.WriteReaderAsync(topic, new(prefix + text, 0), stop).ConfigureAwait(false);
        }

        foreach (var text in stored.Except(wanted))
        {
            await store.RemoveReaderAsync(topic, prefix + text, stop).ConfigureAwait(false);
        }
    }
}
