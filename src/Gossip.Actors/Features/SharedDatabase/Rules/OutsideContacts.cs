using System.Collections.Immutable;
using System.Globalization;

namespace Gossip.Actors.Features.SharedDatabase.Rules;

/// <summary>
/// What the instances of an application have met outside their database. An absent member with a
/// disk may have the only copy of something, so an instance waits for it. Another service may just
/// be scaled to zero. A silent address does not show which it is, so the database remembers that.
/// </summary>
/// <remarks>Each note is the number of a day, followed by what was seen on that day.</remarks>
internal sealed class OutsideContacts
{
    /// <summary>Says that an instance which keeps notes has run for long enough to be dialed.
    /// </summary>
    public const string Watch = "watch";

    /// <summary>A member that has been away for this many days is no longer expected.</summary>
    private const int DaysKept = 7;

    private const string Disk = "disk";
    private const string Service = "service";
    private const string Copy = "copy";
    private const string Gap = "gap";

    private readonly ILookup<string, (long Day, string Note)> _notes;
    private readonly IReadOnlyList<string> _bootstrap;

    public OutsideContacts(IEnumerable<string> notes, GossipOptions options)
    {
        _bootstrap = options.Bootstrap;
        _notes = (
                from note in notes
                let parts = note.Split(' ', 2)
                where parts.Length == 2 && long.TryParse(parts[0], out _)
                let day = long.Parse(parts[0], CultureInfo.InvariantCulture)
                select (Seen: parts[1], Row: (day, note)))
            .ToLookup(note => note.Seen, note => note.Row, StringComparer.Ordinal);
        AreAllServices = options.HasSeatlessMembers && _notes.Contains(Service) && !HasMetDisk
            && options.Members.Count == 0
            && _bootstrap.All(address => _notes.Contains(SeatAt(address)));
    }

    /// <summary>Whether the members outside this database are known to be other services.</summary>
    public bool AreAllServices { get; }

    public bool HasMetDisk => _notes.Contains(Disk);

    /// <summary>Release 0.5.0 kept no notes, so it may have met a disk unnoticed.</summary>
    public bool HasWatched => _notes.Contains(Watch);

    /// <summary>The rest of each note that begins with its kind and a topic.</summary>
    private ILookup<(string Kind, string Topic), string> ByTopic => field ??= _notes
        .Select(rows => rows.Key.Split(' ', 3)).Where(parts => parts is [Copy or Gap, _, _])
        .ToLookup(parts => (parts[0], parts[1]), parts => parts[2]);

    /// <summary>Describes a member that has no seat in this database.</summary>
    public static string NameMember(Peer member) => member.Service is null ? Disk : Service;

    /// <summary>Describes who has answered at a bootstrap address; null is this node itself.
    /// </summary>
    public static string NameAnswer(string address, Peer? peer) =>
        peer is { HasSeatHere: false, Service: null } ? DiskAt(address) : SeatAt(address);

    /// <summary>Describes a topic that another service has.</summary>
    public static string NameTopic(TopicId topic) => $"topic {HexOf(topic)}";

    /// <summary>The same, and also which service that is, if it has a name.</summary>
    public static string[] NameTopic(TopicId topic, string? service) =>
        service is null ? [NameTopic(topic)] : [NameTopic(topic), CopyAt(HexOf(topic), service)];

    public static long DayOf(long time) => time / TimeSpan.MillisecondsPerDay;

    /// <summary>Lists the services that have lately replicated a topic.</summary>
    public IEnumerable<string> ServicesWith(TopicId topic) => ByTopic[(Copy, HexOf(topic))];

    public IEnumerable<ServiceGap> GapsOf(TopicId topic, string service) =>
        from rest in ByTopic[(Gap, HexOf(topic))]
        let fields = rest.Split(' ', 3)
        where fields[2] == service
        select new ServiceGap(
            topic, service, LogId.Read(Convert.FromHexString(fields[0]))!,
            long.Parse(fields[1], CultureInfo.InvariantCulture));

    public bool HasAnswered(string address) =>
        _notes.Contains(SeatAt(address)) || _notes.Contains(DiskAt(address));

    /// <summary>Whether only the seats of this database are known to have a topic.</summary>
    public bool IsOnlyInThisDatabase(TopicId topic) =>
        AreAllServices && !_notes.Contains(NameTopic(topic));

    /// <summary>Returns the changes that record what is seen today, and drop what is outdated.
    /// </summary>
    public NoteChanges Plan(IReadOnlySet<string> seen, long today)
    {
        var lasting = _bootstrap.Select(SeatAt).Concat(_bootstrap.Select(DiskAt))
            .Concat([Service, Watch]);
        var added =
            from one in seen
            where !_notes[one].Any(row => row.Day >= today)
            select string.Create(CultureInfo.InvariantCulture, $"{today} {one}");
        var removed =
            from rows in _notes
            let firstKept = seen.Contains(rows.Key) ? today
                : rows.Key.Split(' ', 5) is [Gap, var topic, _, _, var service]
                    && seen.Contains(CopyAt(topic, service)) ? long.MaxValue
                : lasting.Contains(rows.Key) ? 0
                : today - DaysKept
            from row in rows
            where row.Day < firstKept
            select row.Note;
        return new([.. added.Order(StringComparer.Ordinal)], [.. removed]);
    }

    /// <summary>
    /// Returns the changes that replace the gaps. <see cref="Plan"/> also drops a gap, when its
    /// service is connected again. No note is renewed here, so a retired service is forgotten.
    /// </summary>
    public NoteChanges PlanGaps(IReadOnlyList<ServiceGap> gaps, long today)
    {
        HashSet<string> current =
            [.. gaps.Select(NameGap), .. gaps.Select(gap => CopyAt(HexOf(gap.Topic), gap.Service))];
        var added = current.Where(one => !_notes.Contains(one))
            .Select(one => string.Create(CultureInfo.InvariantCulture, $"{today} {one}"));
        var removed =
            from rows in _notes
            where rows.Key.StartsWith(Gap, StringComparison.Ordinal) && !current.Contains(rows.Key)
            from row in rows
            select row.Note;
        return new([.. added.Order(StringComparer.Ordinal)], [.. removed]);
    }

    private static string NameGap(ServiceGap gap)
    {
        var log = new byte[LogId.Bytes];
        gap.Log.Write(log);
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{Gap} {HexOf(gap.Topic)} {Convert.ToHexStringLower(log)} {gap.First} {gap.Service}");
    }

    private static string HexOf(TopicId topic) => Convert.ToHexStringLower(topic.Hash.ToArray());

    private static string CopyAt(string topic, string service) => $"{Copy} {topic} {service}";

    private static string SeatAt(string address) => $"seat at {address}";

    private static string DiskAt(string address) => $"disk at {address}";
}

/// <summary>Says that a service has not confirmed a log from one of its slots onward.</summary>
internal readonly record struct ServiceGap(TopicId Topic, string Service, LogId Log, long First);

/// <summary>A change of the notes from which <see cref="OutsideContacts"/> are read.</summary>
internal sealed record NoteChanges(ImmutableArray<string> Added, ImmutableArray<string> Removed)
{
    public static NoteChanges None { get; } = new([], []);

    public bool IsEmpty => Added.IsEmpty && Removed.IsEmpty;
}
