using Gossip.Actors.Packages;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Access;

/// <summary>The rules of an ACL file of Mosquitto.</summary>
internal sealed class AclFile
{
    /// <summary>No user has this name, so it holds the lines before the first user.</summary>
    private const string Anonymous = "";

    private static readonly Own WithoutLines = ToOwn([]);

    private readonly Dictionary<string, Own> _users;
    private readonly List<Line> _patterns;

    private AclFile(Dictionary<string, List<Line>> topics, List<Line> patterns)
    {
        _users = topics.ToDictionary(
            user => user.Key, user => ToOwn(user.Value), StringComparer.Ordinal);
        _patterns = patterns;
    }

    [Flags]
    private enum Permission
    {
        Deny = 0,
        Read = 1,
        Write = 2,
    }

    /// <exception cref="AccessFileException">A line is invalid.</exception>
    public static AclFile Parse(FileContent file)
    {
        var topics = new Dictionary<string, List<Line>>(StringComparer.Ordinal);
        List<Line> patterns = [];
        var user = Anonymous;
        foreach (var (number, line) in file.ReadLines())
        {
            try
            {
                user = Add(line, user, topics, patterns);
            }
            catch (FormatException e)
            {
                throw AccessFileException.At(file.Path, number, e.Message);
            }
        }

        return new(topics, patterns);
    }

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
            : [.. _patterns.Where(line => user is not null || !HasUser(line.Filter))
                .Select(line => line with { Filter = Fill(line.Filter, user, clientId) })];
        var own = _users.GetValueOrDefault(user ?? Anonymous, WithoutLines);
        return new(
            new(own.Publish, Select(patterns, Permission.Write)),
            new(own.Subscribe, Select(patterns, Permission.Read)));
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

    private static bool HasUser(string pattern) => pattern.Contains("%u", StringComparison.Ordinal);

    /// <summary>A value that looks like a placeholder is not replaced again.</summary>
    private static string Fill(string pattern, string? user, string clientId) => string.Join(
        user,
        pattern.Split("%u").Select(part => part.Replace("%c", clientId, StringComparison.Ordinal)));

    private static (string Word, string Remainder) SplitWord(string text) =>
        text.Split(' ', 2) is [var word, var rest]
            ? (word, rest.Trim(FileContent.Blanks))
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

    /// <summary>Returns the user to whom the next line belongs.</summary>
    private static string Add(
        string text, string user, Dictionary<string, List<Line>> topics, List<Line> patterns)
    {
        switch (SplitWord(text))
        {
            case ("user", ""):
                throw new FormatException("The user name is missing.");
            case ("user", var name):
                return name;
            case ("topic", var rule):
                topics.TryAdd(user, []);
                topics[user].Add(ReadRule(rule));
                return user;
            case ("pattern", var rule):
                patterns.Add(ReadRule(rule));
                return user;
            default:
                throw new FormatException(
                    "The line must begin with user, topic or pattern, followed by a space.");
        }
    }

    private sealed record Line(string Filter, Permission Permission);

    private sealed record Own(AclRule[] Publish, AclRule[] Subscribe);
}
