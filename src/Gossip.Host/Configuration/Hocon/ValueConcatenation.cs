using System.Globalization;
using System.Text;

namespace Gossip.Host.Configuration.Hocon;

/// <summary>
/// Value to join with others. One written in place (IsOwn) can refer to the parts before it; one
/// from a substitution is evaluated where it was defined.
/// </summary>
internal readonly record struct ConcatenationPart(
    LazyValue Value, SourceLocation Location, bool IsOwn);

/// <summary>Joins values that stand side by side, and merges objects.</summary>
internal sealed class ValueConcatenation(ResolutionLimits resolutionLimits)
{
    /// <param name="layers">Objects, the newest first.</param>
    public LazyValue Merge(IReadOnlyList<ConcatenationPart> layers) =>
        layers.Count == 1 ? layers[0].Value : Overlay(layers.Reverse());

    /// <param name="layers">Objects, the newest last.</param>
    private LazyValue.Object Overlay(IEnumerable<ConcatenationPart> layers)
    {
        var fields = new OrderedDictionary<string, HoconSlot>(StringComparer.Ordinal);
        foreach (var (level, _, isOwn) in layers)
        {
            foreach (var (name, slot) in ((LazyValue.Object)level).Fields)
            {
                if (!fields.TryGetValue(name, out var merged))
                {
                    fields.Add(name, merged = new());
                }

                resolutionLimits.Spend(slot.Said.Count, slot.Said[0].KeyPlace);
                if (isOwn)
                {
                    merged.Said.AddRange(slot.Said);
                }
                else
                {
                    merged.Said.Add(new(null, slot, slot.Said[^1].KeyPlace));
                }
            }
        }

        return new(fields);
    }

    /// <summary>Joins values; null when there are only spaces.</summary>
    public LazyValue? Join(IReadOnlyList<ConcatenationPart> parts)
    {
        if (parts.Any(part => part.Value == LazyValue.Failed))
        {
            return LazyValue.Failed;
        }

        var solid = parts.Where(part => !IsBlank(part.Value)).ToArray();
        return solid switch
        {
            [] => null,
            _ when solid.All(part => part.Value is LazyValue.Text) => JoinTexts(parts),
            _ when solid.All(part => part.Value is LazyValue.Object) => Overlay(solid),
            _ => JoinLists(solid),
        };
    }

    /// <summary>
    /// Values of an object's numeric keys, in numeric order; null when it has none.
    /// </summary>
    public static IReadOnlyList<T>? Numbered<T>(IEnumerable<KeyValuePair<string, T>> fields)
    {
        T[] elements = [.. fields
            .Select(field => (Index: Index(field.Key), field.Value))
            .Where(field => field.Index is not null)
            .OrderBy(field => field.Index)
            .Select(field => field.Value)];
        return elements.Length > 0 ? elements : null;

        static int? Index(string name) => int.TryParse(
            name, NumberStyles.None, CultureInfo.InvariantCulture, out var index) ? index : null;
    }

    private LazyValue JoinTexts(IReadOnlyList<ConcatenationPart> parts)
    {
        if (parts is [var only])
        {
            return only.Value;
        }

        var text = new StringBuilder();
        foreach (var (value, location, _) in parts)
        {
            var part = ((LazyValue.Text)value).Value;
            resolutionLimits.Spend(part.Length, location);
            text.Append(part);
        }

        return new LazyValue.Text(text.ToString(), LiteralKind.Text);
    }

    private LazyValue.List JoinLists(IReadOnlyList<ConcatenationPart> parts)
    {
        var elements = new List<HoconSlot>();
        foreach (var (value, location, _) in parts)
        {
            var more = value switch
            {
                LazyValue.List list => list.Elements,
                LazyValue.Object fields => Numbered(fields.Fields),
                _ => null,
            };
            if (more is null)
            {
                var other = parts.First(part => part.Value.GetType() != value.GetType()).Value;
                throw new HoconException(location,
                    $"Cannot concatenate {other.KindName} and {value.KindName}.");
            }

            resolutionLimits.Spend(more.Count, location);
            elements.AddRange(more);
        }

        return new(elements);
    }

    private static bool IsBlank(LazyValue value) =>
        value is LazyValue.Text { Kind: LiteralKind.Blank };
}
