namespace Gossip.Host.Configuration.Hocon;

/// <summary>
/// Resolves a configuration to its final values. A value from a substitution has the location of
/// the substitution: that is where a person can change it.
/// </summary>
internal sealed class Resolver(
    SubstitutionResolver substitutions, ResolutionLimits limits, Action<HoconException> report)
{
    private readonly HashSet<LazyValue> _open = [];
    private readonly Dictionary<HoconSlot, HoconValue?> _known = [];

    /// <param name="root">All files, merged.</param>
    /// <param name="path">Path of the part to resolve; empty for everything.</param>
    /// <param name="environment">Looks up substitutions that no file sets.</param>
    /// <param name="report">Gets each error.</param>
    /// <returns>The resolved field; null when there is none or it has no value.</returns>
    public static HoconValue.Field? Resolve(
        HoconNode.Object root,
        string[] path,
        Func<string, string?> environment,
        Action<HoconException> report)
    {
        var limits = new ResolutionLimits();
        var substitutions = new SubstitutionResolver(root, environment, report, limits);
        try
        {
            return substitutions.Find(path) is { } slot
                ? new Resolver(substitutions, limits, report).FinishField(slot)
                : null;
        }
        catch (HoconLimitException e)
        {
            report(e.Error);
            return null;
        }
    }

    private HoconValue? Finish(HoconSlot slot)
    {
        if (_known.TryGetValue(slot, out var known))
        {
            return known;
        }

        limits.Enter(slot.Said[^1].KeyPlace);
        var finished = Finish(slot, substitutions.Evaluate(slot));
        limits.Leave();
        return _known[slot] = finished;
    }

    private HoconValue? Finish(HoconSlot slot, LazyValue? value)
    {
        var location = Origin(slot).Location;
        if (value is null or LazyValue.Text)
        {
            return value is LazyValue.Text text
                ? new HoconValue.Scalar(text.Value, text.Kind, location)
                : null;
        }

        if (!_open.Add(value))
        {
            if (slot.DecidedBy.Assignment?.Value is not HoconNode.Substitution { IsOptional: true })
            {
                report(new(location,
                    "This substitution contains itself. Write its value directly."));
            }

            return null;
        }

        HoconValue? finished = value switch
        {
            LazyValue.List list => new HoconValue.List(
                [.. list.Elements.Select(Finish).OfType<HoconValue>()], location),
            LazyValue.Object level => Finish(level, location),
            _ => null,
        };
        _open.Remove(value);
        return finished;
    }

    private HoconValue.Object Finish(LazyValue.Object level, SourceLocation location)
    {
        var fields = new OrderedDictionary<string, HoconValue.Field>(StringComparer.Ordinal);
        foreach (var (name, slot) in level.Fields)
        {
            if (FinishField(slot) is { } field)
            {
                fields.Add(name, field);
            }
        }

        return new(fields, location);
    }

    private HoconValue.Field? FinishField(HoconSlot slot) =>
        Finish(slot) is { } value ? new(Origin(slot).KeyPlace, value) : null;

    /// <summary>Assignment that decided a slot, also inside a substituted object.</summary>
    private FieldAssignment Origin(HoconSlot slot)
    {
        while (slot.DecidedBy.Other is { } other)
        {
            limits.Spend(1, slot.Said[^1].KeyPlace);
            slot = other;
        }

        return slot.DecidedBy;
    }
}
