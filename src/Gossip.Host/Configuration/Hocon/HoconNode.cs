namespace Gossip.Host.Configuration.Hocon;

internal enum LiteralKind
{
    Text,
    Number,
    Boolean,
    Null,

    /// <summary>Spaces between values: kept between texts, otherwise ignored.</summary>
    Blank,
}

/// <summary>Parsed HOCON, before substitutions are resolved.</summary>
internal abstract class HoconNode
{
    private HoconNode(SourceLocation location) => Location = location;

    public SourceLocation Location { get; }

    /// <summary>Name of the kind of value, for error messages.</summary>
    public string KindName => this switch
    {
        List => "a list",
        Object => "an object",
        _ => "a string",
    };

    /// <summary>Lists the top-level keys to which substitutions in this node refer.</summary>
    public IEnumerable<string> SubstitutedRoots() => this switch
    {
        Substitution substitution => substitution.Path.Take(1),
        List list => list.Elements.SelectMany(element => element.SubstitutedRoots()),
        Concatenation joined => joined.Parts.SelectMany(part => part.SubstitutedRoots()),
        Object level => level.Fields.Values.SelectMany(assigned => assigned)
            .SelectMany(assignment => assignment.Value.SubstitutedRoots()),
        _ => [],
    };

    public sealed class Literal(
        string text, LiteralKind kind, SourceLocation location) : HoconNode(location)
    {
        public string Text => text;

        public LiteralKind Kind => kind;
    }

    public sealed class List(SourceLocation location) : HoconNode(location)
    {
        public List<HoconNode> Elements { get; } = [];
    }

    /// <summary>
    /// Object with all assignments to each field, oldest first: substitutions may need old ones.
    /// </summary>
    public sealed class Object(SourceLocation location) : HoconNode(location)
    {
        public OrderedDictionary<string, List<Assignment>> Fields { get; } =
            new(StringComparer.Ordinal);

        public void Assign(string name, Assignment assignment)
        {
            if (!Fields.TryGetValue(name, out var assigned))
            {
                Fields.Add(name, assigned = []);
            }

            // Consecutive objects merge in any case; merging them now keeps the list short.
            if (assigned is [.., { IsAppend: false, Value: Object older }]
                && assignment is { IsAppend: false, Value: Object newer })
            {
                older.AssignAll(newer);
                return;
            }

            assigned.Add(assignment);
        }

        /// <summary>Assigns to a dotted key, with an object for each word but the last.</summary>
        public void Assign(IReadOnlyList<string> path, Assignment assignment)
        {
            foreach (var name in path.Skip(1).Reverse())
            {
                var inner = new Object(assignment.KeyPlace);
                inner.Assign(name, assignment);
                assignment = new(assignment.KeyPlace, inner, false);
            }

            Assign(path[0], assignment);
        }

        public void AssignAll(Object newer)
        {
            foreach (var (name, assignments) in newer.Fields)
            {
                foreach (var assignment in assignments)
                {
                    Assign(name, assignment);
                }
            }
        }
    }

    /// <summary>
    /// <c>${path}</c> or <c>${?path}</c>; in an included file first below the including key.
    /// </summary>
    public sealed class Substitution(
        string[] path,
        string[] includedAt,
        bool isOptional,
        SourceLocation location) : HoconNode(location)
    {
        public string[] Path => path;

        public string[] IncludedAt => includedAt;

        public bool IsOptional => isOptional;
    }

    public sealed class Concatenation(IReadOnlyList<HoconNode> parts, SourceLocation location)
        : HoconNode(location)
    {
        public IReadOnlyList<HoconNode> Parts => parts;
    }
}

/// <summary>One <c>key = value</c>, or <c>key += value</c>.</summary>
internal sealed record Assignment(SourceLocation KeyPlace, HoconNode Value, bool IsAppend);
