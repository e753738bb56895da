namespace Gossip.Mqtt.Topics;

/// <summary>
/// Rules of which the first that matches a name decides. As in a subscription, a leading wildcard
/// does not match a name that begins with $.
/// </summary>
internal sealed class AclRights((string Filter, bool IsAllowed)[] rules)
{
    /// <summary>Stands for all levels that no rule names. No filter can contain it.</summary>
    private const string OtherLevel = "\0";

    private readonly (string Filter, bool IsAllowed)[] _rules = rules;

    public bool Allows(string name)
    {
        foreach (var (filter, isAllowed) in _rules)
        {
            if (TopicFilter.Matches(filter, name))
            {
                return isAllowed;
            }
        }

        return false;
    }

    /// <summary>Whether an allowed filter overlaps this one before a denied one contains it.
    /// </summary>
    public bool AllowsSomeOf(string filter) => _rules.FirstOrDefault(rule => rule.IsAllowed
        ? TopicFilter.Overlaps(rule.Filter, filter)
        : TopicFilter.Matches(rule.Filter, filter)).IsAllowed;

    /// <summary>Whether these rules allow every name that the others allow.</summary>
    /// <remarks>It tries one name for each combination of levels that the rules tell apart.
    /// </remarks>
    public bool Includes(AclRights other)
    {
        if (_rules.AsSpan().SequenceEqual(other._rules))
        {
            return true;
        }

        Stack<(int Depth, Candidate[] Rules)> prefixes = [];
        prefixes.Push((0, [.. ToCandidates(isOwn: true), .. other.ToCandidates(isOwn: false)]));
        while (prefixes.TryPop(out var prefix))
        {
            foreach (var matching in Extend(prefix.Rules, prefix.Depth))
            {
                var depth = prefix.Depth + 1;
                if (Decide(matching, depth, isOwn: false) && !Decide(matching, depth, isOwn: true))
                {
                    return false;
                }

                // Beyond the longest rule, all further levels have the same result.
                if (matching.Any(rule => rule.Levels.Length >= depth))
                {
                    prefixes.Push((depth, matching));
                }
            }
        }

        return true;
    }

    /// <summary>Returns the rules that still match after each possible next level.</summary>
    private static IEnumerable<Candidate[]> Extend(Candidate[] rules, int depth)
    {
        var byLevel = rules.ToLookup(rule => rule.LevelAt(depth));
        Candidate[] wildcards = [.. byLevel["+"], .. byLevel["#"]];
        return byLevel.Select(group => group.Key).Where(level => level is not (null or "+" or "#"))
            .Append(OtherLevel)
            .Select(level => depth == 0 && level is ['$', ..]
                ? byLevel[level].ToArray()
                : [.. byLevel[level], .. wildcards]);
    }

    /// <summary>Whether one side allows the name that ends after so many levels.</summary>
    private static bool Decide(Candidate[] rules, int depth, bool isOwn) => rules
        .Where(rule => rule.IsOwn == isOwn && rule.LevelAt(depth) is null or "#")
        .MinBy(rule => rule.Rank)?.IsAllowed == true;

    private IEnumerable<Candidate> ToCandidates(bool isOwn) => _rules.Select(
        (rule, rank) => new Candidate(rule.Filter.Split('/'), rule.IsAllowed, rank, isOwn));

    private sealed record Candidate(string[] Levels, bool IsAllowed, int Rank, bool IsOwn)
    {
        /// <summary>Returns null after the last level, unless that is #.</summary>
        public string? LevelAt(int depth) =>
            depth < Levels.Length ? Levels[depth] : Levels[^1] is "#" ? "#" : null;
    }
}
