namespace Gossip.Host.Configuration.Hocon;

/// <summary>
/// Value whose kind is known, but whose fields or elements are evaluated on demand: a substitution
/// inside an object may need another field of the same object.
/// </summary>
internal abstract class LazyValue
{
    private LazyValue()
    {
    }

    /// <summary>Name of the kind of value, for error messages.</summary>
    public string KindName => this switch
    {
        List => "a list",
        Object => "an object",
        _ => "a string",
    };

    /// <summary>Result of a failed evaluation, whose error is already reported.</summary>
    public static readonly LazyValue Failed = new Failure();

    public sealed class Text(string text, LiteralKind kind) : LazyValue
    {
        public string Value => text;

        public LiteralKind Kind => kind;
    }

    public sealed class List(IReadOnlyList<HoconSlot> elements) : LazyValue
    {
        public IReadOnlyList<HoconSlot> Elements => elements;
    }

    public sealed class Object(OrderedDictionary<string, HoconSlot> fields) : LazyValue
    {
        public OrderedDictionary<string, HoconSlot> Fields => fields;
    }

    private sealed class Failure : LazyValue;
}

/// <summary>
/// One assignment to a slot: from a text or, for a field of an object that came through a
/// substitution, the slot of that object.
/// </summary>
internal readonly record struct FieldAssignment(
    Assignment? Assignment, HoconSlot? Other, SourceLocation KeyPlace)
{
    /// <summary>Location of the value.</summary>
    public SourceLocation Location => Assignment?.Value.Location ?? KeyPlace;
}

/// <summary>Value of a field, and the assignment that decided it.</summary>
internal readonly record struct ResolvedField(LazyValue? Value, FieldAssignment By);

/// <summary>Field or list element, with all assignments to it, oldest first.</summary>
internal sealed class HoconSlot
{
    public List<FieldAssignment> Said { get; } = [];

    /// <summary>
    /// Index of the assignment under evaluation. References to the slot then see only older ones.
    /// </summary>
    public int? Evaluating { get; set; }

    /// <summary>Results by the number of oldest assignments that they take into account.</summary>
    public Dictionary<int, ResolvedField> Known { get; } = [];

    /// <summary>Assignment that decided the value; until it is known, the newest.</summary>
    public FieldAssignment DecidedBy => Known.TryGetValue(Said.Count, out var resolvedField)
        ? resolvedField.By
        : Said[^1];

    public static HoconSlot Of(HoconNode node)
    {
        var slot = new HoconSlot();
        slot.Said.Add(new(new(node.Location, node, false), null, node.Location));
        return slot;
    }
}
