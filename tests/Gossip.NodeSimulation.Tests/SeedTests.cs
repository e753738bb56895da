namespace Gossip.NodeSimulation.Tests;

[Slow]
[Row("G41")]
[Collection(nameof(SharedWorker))]
public sealed class SeedTests(SharedWorker worker)
{
    private static readonly long[] Seeds = [1, 2, 3, 4, 5, 6, 7, 8, 9, 23, 37, 46, 79];

    public static TheoryData<string> Stories => [.. SavedStories.Names];

    public static TheoryData<long> FixedSeeds => [.. Seeds];

    [Theory]
    [MemberData(nameof(FixedSeeds))]
    public void A_seed_finds_only_known_faults_and_repeats_exactly_in_another_process(long seed)
    {
        using var output = new StringWriter();
        var campaign = new Campaign(worker.Simulator, StoryGenerator.Unrestricted, output)
        {
            KeepsTraces = true,
        };

        campaign.Run(seed);

        Assert.True(campaign.Failures is [], output.ToString());
        Assert.True(campaign.FindUnrepeatable(worker.Other) is [], output.ToString());
    }

    [Fact]
    public void The_fixed_seeds_use_every_feature_and_every_fault()
    {
        var used = Seeds.Select(StoryGenerator.Unrestricted.Generate)
            .SelectMany(story => story.Steps.Select(step => step.Feature ?? step.Command.Name)
                .Concat(story.Features.Select(feature => feature.Name)));
        var all = Feature.CreateAll().Select(feature => feature.Name)
            .Concat(Fault.All.Select(fault => fault.Name));

        Assert.Empty(all.Except(used));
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
