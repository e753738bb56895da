namespace Gossip.NodeSimulation;

/// <summary>Removes features, faults, nodes and load from a story while it still fails.</summary>
internal sealed class Shrinker(Story story, Func<Story, bool> fails, int runsMax)
{
    private Story _story = story;

    public int Runs { get; private set; }

    /// <summary>Whether it ended at the limit of runs, so that more may be removable.</summary>
    public bool HasRunOut => Runs >= runsMax;

    public Story Shrink()
    {
        Story before;
        do
        {
            before = _story;
            RemoveInChunks(_story.Features, WithoutFeatures);
            RemoveInChunks([.. _story.Steps.Where(step => step.Feature is null)], WithoutSteps);
            RemoveInChunks([.. _story.Steps.Where(step => step.Feature is not null)], WithoutSteps);
            RemoveInChunks([.. _story.Nodes.Skip(1).Where(IsUnused)], WithoutNodes);
        }
        while (!ReferenceEquals(before, _story));

        RemoveFlagsOfFaults();
        return _story;
    }

    /// <summary>A flag that plays no part, such as "power", would look like the cause.</summary>
    private void RemoveFlagsOfFaults()
    {
        foreach (var (i, fault) in _story.Steps.Index().Where(step => step.Item.Feature is null))
        {
            foreach (var flag in fault.Command.Arguments.Where(a => !a.Contains('=')))
            {
                var steps = _story.Steps.ToArray();
                var (at, (name, arguments)) = steps[i];
                steps[i] = new(at, new(name, [.. arguments.Except([flag])]));
                TryKeep(_story with { Steps = steps });
            }
        }
    }

    /// <summary>Tries to remove halves, then quarters, and so on down to single items.</summary>
    private void RemoveInChunks<T>(IReadOnlyList<T> items, Func<T[], Story> without)
    {
        for (var size = (items.Count + 1) / 2; size > 0; size = size == 1 ? 0 : (size + 1) / 2)
        {
            // Later steps go first, because they cannot be the cause of an earlier failure.
            foreach (var chunk in items.Reverse().Chunk(size).ToList())
            {
                if (TryKeep(without(chunk)))
                {
                    items = [.. items.Except(chunk)];
                }
            }
        }
    }

    private bool TryKeep(Story smaller)
    {
        if (HasRunOut)
        {
            return false;
        }

        Runs++;
        var stillFails = fails(smaller);
        _story = stillFails ? smaller : _story;
        return stillFails;
    }

    private bool IsUnused(string node) => !_story.Steps.Select(step => step.Command)
        .Concat(_story.Features)
        .SelectMany(command => command.Arguments)
        .Any(argument => argument.Split('=', ',').Contains(node));

    private Story WithoutSteps(Step[] steps) =>
        _story with { Steps = [.. _story.Steps.Except(steps)] };

    private Story WithoutFeatures(Command[] features) => _story with
    {
        Features = [.. _story.Features.Except(features)],
        Steps = [.. _story.Steps.Where(step => features.All(gone => gone.Name != step.Feature))],
    };

    private Story WithoutNodes(string[] nodes) => _story with
    {
        Members = [.. _story.Members.Except(nodes)],
        Sites = [.. _story.Sites.Except(nodes)],
    };
}
