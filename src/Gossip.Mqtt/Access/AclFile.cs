using System.Collections.Concurrent;
using Gossip.Actors.Api.Packages.Files;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Access;

/// <summary>The rules of an ACL file of Mosquitto. Thread-safe.</summary>
internal sealed class AclFile
{
    private static readonly Own WithoutLines = ToOwn([]);

    private readonly AccessText _text;
    private readonly OffsetIndex _users;
    private readonly List<Line> _patterns = [];

    /// <summary>The lines before the first user.</summary>
    private readonly Own _anonymous;

    /// <summary>The rules of the users who have connected.</summary>
    private readonly ConcurrentDictionary<string, Lazy<Own>> _used = new(StringComparer.Ordinal);

    /// <summary>The rules for reading of all users. Few listeners ever need to parse them all.
    /// </summary>
    private readonly Lazy<AclRule[][]> _readers;

    /// <summary>The mistake in the last user line that the constructor has checked.</summary>
    private string? _userMistake;

    private AclFile(FileContent file)
    {
        _text = new(file);
        (_users, Warnings) = _text.Index(CheckAndCollect);
        if (_patterns.Exists(IsOverridden))
        {
            _text.Index(RefuseIfOverridden);
        }

        _anonymous = ToOwn([.. ReadTopics(_text.ReadLinesFrom(0))]);
        _readers = new(ListReaders);
    }

    [Flags]
    private enum Permission
    {
        Deny = 0,
        Read = 1,
        Write = 2,
    }

    public IReadOnlyList<string> Warnings { get; }

    /// <summary>Whether a user name can give a client any right.</summary>
    public bool HasUsers => !_users.IsEmpty
        || _patterns.Exists(line => AclPattern.HasUser(line.Filter));

    /// <exception cref="AccessFileException">A line is invalid, or a denial has no effect.
    /// </exception>
    public static AclFile Parse(FileContent file) => new(file);

    /// <summary>
    /// A user's own lines decide before the patterns do, and in both, denials come first.
    /// </summary>
    /// <param name="user">Null for a client without a user name.</param>
    /// <param name="clientId">The client's id.</param>
    public ClientAcl RightsOf(string? user, string clientId)
    {
        // A wildcard in a name would widen a pattern, so no pattern applies to such a client.
        Line[] patterns = $"{user}{clientId}".AsSpan().ContainsAny('+', '#')
            ? []
            : [.. _patterns.Where(line => user is not null || !AclPattern.HasUser(line.Filter))
                .Select(line =>
                    line with { Filter = AclPattern.Fill(line.Filter, user, clientId) })];
        var own = user is null ? _anonymous : FindOwn(user);
        return new(
            new(own.Publish, Select(patterns, Permission.Write)),
            new(own.Subscribe, Select(patterns, Permission.Read)));
    }

    /// <summary>Whether some user name and client id may give the right to read a name.</summary>
    public bool CouldAnyoneRead(string name)
    {
        // A denial with a placeholder does not apply to every client.
        var patterns = _patterns
            .Where(line => line.Permission != Permission.Deny || !AclPattern.Varies(line.Filter))
            .Select(line => line with { Filter = AclPattern.FillFrom(line.Filter, name) });
        return new AclRights([], Select(patterns, Permission.Read)).Allows(name)
            || _readers.Value.Any(own => new AclRights(own, []).Allows(name));
    }

    private static Own ToOwn(List<Line> lines) => new(
        Select([new("$share/#", Permission.Deny), .. lines], Permission.Write),
        Select(lines, Permission.Read));

    private static AclRule[] Select(IEnumerable<Line> lines, Permission wanted) =>
    [
        .. from line in lines
           where line.Permission == Permission.Deny || line.Permission.HasFlag(wanted)
           let isAllowed = line.Permission != Permission.Deny
           orderby isAllowed
           select new AclRule(line.Filter, isAllowed),
    ];

    private static (string Word, string Remainder) SplitWord(string text) =>
        text.Split(' ', 2) is [var word, var rest]
            ? (word, rest.Trim(AccessText.Blanks))
            : (text, "");

    private static Line ReadRule(string text)
    {
        Line line = SplitWord(text) switch
        {
            (var filter, "") => new(filter, Permission.Read | Permission.Write),
            ("readwrite", var filter) => new(filter, Permission.Read | Permission.Write),
            ("read", var filter) => new(filter, Permission.Read),
            ("write", var filter) => new(filter, Permission.Write),
            ("deny", var filter) => new(filter, Permission.Deny),
            _ => throw new FormatException(
                "The access must be read, write, readwrite or deny. A topic that contains a space "
                + "needs one of these words before it."),
        };
        return TopicFilter.IsValid(line.Filter)
            ? line
            : throw new FormatException(
                "The topic is missing or invalid. The wildcards + and # must fill a level, and # "
                + "must be the last one.");
    }

    /// <summary>Returns a warning. A denial with a mistake would expose what it should protect.
    /// </summary>
    private static string? CheckRule(string rule, bool isPattern)
    {
        var (filter, permission) = ReadRule(rule);
        var mistake = AccessText.FindWrongEncoding(filter)
            ?? LikelyMistakes.FindInFilter(filter, isPattern);
        return mistake is not null
            && (permission == Permission.Deny || LikelyMistakes.IsMisreadDenial(rule))
                ? throw new FormatException(
                    $"This denial has no effect. {mistake} If the topic really is written that "
                    + "way, replace that level with +.")
                : mistake;
    }

    /// <summary>Returns the topic lines before the next user.</summary>
    private static IEnumerable<Line> ReadTopics(IEnumerable<string> lines) => lines
        .Select(SplitWord)
        .TakeWhile(line => line.Word is not "user")
        .Where(line => line.Word is "topic")
        .Select(line => ReadRule(line.Remainder));

    private AclRule[][] ListReaders()
    {
        var users = _text.ReadLinesFrom(0).Select(SplitWord).Where(line => line.Word is "user");
        var owns = users.Select(line => FindOwn(line.Remainder)).Append(_anonymous);
        return [.. owns.Select(own => own.Subscribe).Where(rules => rules.Length > 0)];
    }

    /// <summary>An unknown name is not remembered, because clients can invent any number.</summary>
    private Own FindOwn(string user)
    {
        if (_used.TryGetValue(user, out var own))
        {
            return own.Value;
        }

        var sections = _users.Find(OffsetIndex.HashOf(user)).Select(_text.ReadLinesFrom)
            .Where(section => SplitWord(section.First()).Remainder == user).ToList();
        var topics = sections.SelectMany(section => ReadTopics(section.Skip(1)));

        // A whole fleet can connect at once as one user with many lines.
        own = new(() => ToOwn([.. topics]));
        return sections.Count == 0 ? WithoutLines : _used.GetOrAdd(user, own).Value;
    }

    /// <summary>Checks a line, and keeps it if it is a pattern.</summary>
    private (string? User, string? Warning) CheckAndCollect(string text)
    {
        switch (SplitWord(text))
        {
            case ("user", ""):
                throw new FormatException("The user name is missing.");
            case ("user", var name):
                _userMistake =
                    AccessText.FindWrongEncoding(name) ?? LikelyMistakes.FindInUser(name);
                return (name, _userMistake);
            case ("topic", var rule):
                return ReadRule(rule).Permission == Permission.Deny && _userMistake is not null
                    ? throw new FormatException(
                        $"This denial has no effect, because of its user's line. {_userMistake}")
                    : (null, CheckRule(rule, isPattern: false));
            case ("pattern", var rule):
                _patterns.Add(ReadRule(rule));
                return (null, CheckRule(rule, isPattern: true));
            default:
                throw new FormatException(
                    "The line must begin with user, topic or pattern, followed by a space.");
        }
    }

    /// <summary>
    /// Whether a pattern forbids a part of what a topic line allows, and nothing that a pattern
    /// allows. Topic lines decide first, so it then forbids nothing.
    /// </summary>
    private bool IsOverridden(Line pattern)
    {
        var denied = AclPattern.Widen(pattern.Filter);
        return pattern.Permission == Permission.Deny
            && !_patterns.Exists(other => other.Permission != Permission.Deny
                && TopicFilter.Overlaps(AclPattern.Widen(other.Filter), denied))
            && _text.ReadLinesFrom(0).Select(SplitWord).Where(line => line.Word is "topic")
                .Select(line => ReadRule(line.Remainder))
                .Any(line => line.Permission != Permission.Deny && line.Filter != denied
                    && TopicFilter.Matches(line.Filter, denied));
    }

    private (string? User, string? Warning) RefuseIfOverridden(string text) =>
        SplitWord(text) is ("pattern", var rule) && IsOverridden(ReadRule(rule))
            ? throw new FormatException(
                "This denial has no effect, because topic lines allow its names, and they decide "
                + "before patterns. Replace it with a topic deny line for each user whom it should "
                + "restrict.")
            : default;

    private sealed record Line(string Filter, Permission Permission);

    private sealed record Own(AclRule[] Publish, AclRule[] Subscribe);
}
