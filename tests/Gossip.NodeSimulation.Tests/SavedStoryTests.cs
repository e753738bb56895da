namespace Gossip.NodeSimulation.Tests;

/// <summary>The part of the simulation that runs for every change.</summary>
[Slow]
[Row("G41")]
[Collection(nameof(SharedWorker))]
public sealed class SavedStoryTests(SharedWorker worker)
{
    public static TheoryData<string> Stories => [.. SavedStories.Names];

    /// <summary><see cref="SeedTests"/> runs more seeds, and each one twice.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_seed_finds_only_known_faults(long seed)
    {
        using var output = new StringWriter();
        var campaign = new Campaign(worker.Simulator, StoryGenerator.Unrestricted, output);

        campaign.Run(seed);

        Assert.True(campaign.Failures is [], output.ToString());
    }

    /// <summary>When you fix a known fault, delete the "expect" lines of its story.</summary>
    [Theory]
    [MemberData(nameof(Stories))]
    public void A_saved_story_fails_exactly_the_checks_that_it_expects(string name)
    {
        var story = Vocabulary.Check(SavedStories.Read(name));

        var outcome = worker.Simulator.Run(story);

        Assert.All(outcome.Findings, finding => Assert.True(
            story.Expected.Any(known => known.Explains(finding)), $"{finding}"));
        Assert.All(story.Expected, known => Assert.True(
            outcome.Fails(known.Check), $"{known.Check} no longer fails."));
    }
}
