namespace Gossip.Host.Configuration.Hocon;

/// <summary>
/// Computes a field's final value. The last assignment wins; objects are merged with earlier ones.
/// <c>${path}</c> means the final value of that path or, where that would be circular, the value
/// assigned before.
/// </summary>
internal sealed class SubstitutionResolver(
    HoconNode.Object root,
    Func<string, string?> environment,
    Action<HoconException> report,
    ResolutionLimits limits)
{
    private readonly HoconSlot _root = HoconSlot.Of(root);
    private readonly ValueConcatenation _values = new(limits);
    private readonly Stack<HoconNode.Substitution> _trail = new();
    private bool _isCircle;

    /// <summary>Finds the slot at a path; null when there is none.</summary>
    public HoconSlot? Find(IEnumerable<string> path)
    {
        var slot = _root;
        foreach (var name in path)
        {
            if (Evaluate(slot) is not LazyValue.Object level
                || !level.Fields.TryGetValue(name, out slot))
            {
                return null;
            }
        }

        return slot;
    }

    public LazyValue? Evaluate(HoconSlot slot) => Evaluate(slot, slot.Said.Count);

    /// <summary>The value of the oldest <paramref name="count"/> assignments.</summary>
    private LazyValue? Evaluate(HoconSlot slot, int count)
    {
        if (slot.Evaluating is { } at && at < count)
        {
            count = at;
            _isCircle |= count == 0;
        }

        if (count == 0)
        {
            return null;
        }

        if (slot.Known.TryGetValue(count, out var known))
        {
            return known.Value;
        }

        var outer = slot.Evaluating;
        limits.Enter(slot.Said[count - 1].KeyPlace);
        try
        {
            var resolvedField = Merge(slot, count);
            slot.Known[count] = resolvedField;
            return resolvedField.Value;
        }
        finally
        {
            slot.Evaluating = outer;
            limits.Leave();
        }
    }

    /// <summary>Merges objects from the newest back, until a value of another kind.</summary>
    private ResolvedField Merge(HoconSlot slot, int count)
    {
        var layers = new List<ConcatenationPart>();
        var by = slot.Said[count - 1];
        for (var i = count - 1; i >= 0; i--)
        {
            slot.Evaluating = i;
            var fieldAssignment = slot.Said[i];
            limits.Spend(1, fieldAssignment.KeyPlace);
            var value = fieldAssignment switch
            {
                { Other: { } other } => Evaluate(other),
                { Assignment.IsAppend: true } => Append(slot, i),
                _ => Evaluate(fieldAssignment.Assignment!.Value),
            };
            if (value is not null && layers.Count == 0)
            {
                by = fieldAssignment;
            }

            switch (value)
            {
                case null:
                    continue;
                case LazyValue.Object:
                    layers.Add(
                        new(value, fieldAssignment.Location, fieldAssignment.Assignment?.Value is (
                            HoconNode.Object or HoconNode.Concatenation)));
                    continue;
                default:
                    return new(layers.Count == 0 ? value : _values.Merge(layers), by);
            }
        }

        return new(layers.Count == 0 ? null : _values.Merge(layers), by);
    }

    /// <summary>Joins consecutive <c>+=</c> at once: one by one, recursion would be deep.</summary>
    private LazyValue? Append(HoconSlot slot, int newest)
    {
        var first = newest;
        while (first > 0 && slot.Said[first - 1].Assignment is { IsAppend: true })
        {
            first--;
        }

        var location = slot.Said[first].Location;
        var list = new LazyValue.List([.. slot.Said[first..(newest + 1)].Select(
            fieldAssignment => HoconSlot.Of(fieldAssignment.Assignment!.Value))]);
        slot.Evaluating = first;
        return Guarded(location, () => Evaluate(slot, first) is { } below
            ? _values.Join([new(below, location, false), new(list, location, true)])
            : list);
    }

    private LazyValue? Evaluate(HoconNode node) => node switch
    {
        HoconNode.Literal literal => new LazyValue.Text(literal.Text, literal.Kind),
        HoconNode.List list => new LazyValue.List([.. list.Elements.Select(HoconSlot.Of)]),
        HoconNode.Object fields => Open(fields),
        HoconNode.Substitution substitution => Substitute(substitution),
        HoconNode.Concatenation parts => Concatenate(parts),
        _ => throw new System.Diagnostics.UnreachableException(),
    };

    private static LazyValue.Object Open(HoconNode.Object node)
    {
        var fields = new OrderedDictionary<string, HoconSlot>(
            node.Fields.Count, StringComparer.Ordinal);
        foreach (var (name, assignments) in node.Fields)
        {
            var slot = new HoconSlot();
            slot.Said.AddRange(assignments.Select(a => new FieldAssignment(a, null, a.KeyPlace)));
            fields.Add(name, slot);
        }

        return new(fields);
    }

    private LazyValue? Concatenate(HoconNode.Concatenation node)
    {
        var parts = node.Parts
            .Select(node =>
                new ConcatenationPart(Evaluate(node)!, node.Location, node is HoconNode.Object))
            .Where(part => part.Value is not null)
            .ToArray();
        return Guarded(node.Location, () => _values.Join(parts));
    }

    private LazyValue? Substitute(HoconNode.Substitution node)
    {
        _trail.Push(node);
        var outer = _isCircle;
        _isCircle = false;
        try
        {
            return Look(node.IncludedAt.Length > 0 ? [.. node.IncludedAt, .. node.Path] : node.Path)
                ?? (node.IncludedAt.Length > 0 ? Look(node.Path) : null)
                ?? (environment(string.Join('.', node.Path)) is { } text
                    ? new LazyValue.Text(text, LiteralKind.Text)
                    : node.IsOptional ? null : Fail(NotFound(node)));
        }
        finally
        {
            _isCircle = outer;
            _trail.Pop();
        }
    }

    private LazyValue? Look(IEnumerable<string> path) =>
        Find(path) is { } slot ? Evaluate(slot) : null;

    private HoconException NotFound(HoconNode.Substitution node)
    {
        var path = PathReader.Show(node.Path);
        var trail = _trail.Reverse().Select(s => PathReader.Show(s.Path)).ToList();
        var circle = trail.IndexOf(path) is var first && first < trail.Count - 1
            ? trail[first..]
            : [path, .. trail];
        return new(node.Location, _isCircle
            ? $"'${{{path}}}' refers to itself ({string.Join(" → ", circle)}) and has no earlier "
                + "value. Replace one of the substitutions with a value."
            : $"'${{{path}}}' is not set in the files or in the environment. Set it, or write "
                + $"${{?{path}}} to make it optional.");
    }

    private LazyValue? Guarded(SourceLocation location, Func<LazyValue?> join)
    {
        try
        {
            return join();
        }
        catch (HoconException e)
        {
            return Fail(new(location, e.Message));
        }
    }

    private LazyValue Fail(HoconException error)
    {
        report(error);
        return LazyValue.Failed;
    }
}
