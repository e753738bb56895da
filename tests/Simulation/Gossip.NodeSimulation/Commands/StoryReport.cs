namespace Gossip.NodeSimulation;

/// <summary>Runs or shrinks one story, and prints it with the logs of its nodes.</summary>
internal sealed class StoryReport(Simulator simulator, TextWriter output)
{
    public Outcome Replay(Story story)
    {
        var outcome = simulator.Run(story);
        foreach (var line in outcome.Trace)
        {
            output.WriteLine(line);
        }

        var verdict = outcome.Findings.Count == 0 ? "passed" : "failed";
        output.WriteLine($"\nThe story {verdict}. The digest of its trace is {outcome.Digest}.");
        foreach (var finding in outcome.Findings)
        {
            output.WriteLine($"FAILED {finding}");
        }

        return outcome;
    }

    /// <summary>Returns the shorter story; null if the check does not fail.</summary>
    /// <param name="story">The story that fails.</param>
    /// <param name="check">The check that must keep failing; by default the first new one.</param>
    /// <param name="runsMax">The number of attempts after which the result is good enough.</param>
    public Story? Shrink(Story story, string? check, int runsMax)
    {
        var first = simulator.Run(story);
        check ??= SavedStories.FindUnexpected(first).Concat(first.Findings).FirstOrDefault()?.Check;
        if (check is null || !first.Fails(check))
        {
            output.WriteLine($"The story does not fail {check ?? "any check"}.");
            return null;
        }

        output.WriteLine($"Shrinking the {story.Steps.Count} steps of seed {story.Seed}: {check}");
        var shrinker = new Shrinker(story, other => simulator.Run(other).Fails(check), runsMax);
        var shorter = shrinker.Shrink();
        Replay(shorter);
        var limit = shrinker.HasRunOut ? ", which is the limit of --runs" : "";
        output.WriteLine($"\nThis story is left after {shrinker.Runs} runs{limit}:\n");
        output.WriteLine(StoryFormat.Write(shorter));
        return shorter;
    }
}
