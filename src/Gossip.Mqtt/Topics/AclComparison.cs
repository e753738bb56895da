namespace Gossip.Mqtt.Topics;

/// <summary>Compares lists of rules, in each of which the first that matches decides.</summary>
internal static class AclComparison
{
    /// <summary>Stands for all levels that no rule names. No filter can contain it.</summary>
    private const string OtherLevel = "\0";

    /// <summary>Whether the first rules allow every name that the others allow.</summary>
    /// <remarks>It tries one name for each combination of levels that the rules tell apart.
    /// </remarks>
    public static bool Includes(AclRule[] own, AclRule[] other)
    {
        if (own.AsSpan().SequenceEqual(other))
        {
            return true;
        }

        Stack<(int Depth, Candidate[] Rules)> prefixes = [];
        prefixes.Push((0, [.. ToCandidates(own, true), .. ToCandidates(other, false)]));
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

    private static IEnumerable<Candidate> ToCandidates(AclRule[] rules, bool isOwn) => rules.Select(
        (rule, rank) => new Candidate(rule.Filter.Split('/'), rule.IsAllowed, rank, isOwn));

    private sealed record Candidate(string[] Levels, bool IsAllowed, int Rank, bool IsOwn)
    {
        /// <summary>Returns null after the last level, unless that is #.</summary>
        public string? LevelAt(int depth) =>
            depth < Levels.Length ? Levels[depth] : Levels[^1] is "#" ? "#" : null;
    }
}
