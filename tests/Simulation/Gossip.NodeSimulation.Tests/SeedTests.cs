namespace Gossip.NodeSimulation.Tests;

[Slow]
[Row("G41")]
[Collection(nameof(SharedWorker))]
public sealed class SeedTests(SharedWorker worker)
{
    private static readonly long[] Seeds =
        [1, 2, 3, 4, 5, 6, 7, 8, 9, 52, 69, 81, 90, 158, 174, 243];

    private static readonly long[] SeatSeeds = [3, 9];

    public static TheoryData<long> FixedSeeds => [.. Seeds];

    public static TheoryData<long> FixedSeatSeeds => [.. SeatSeeds];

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

    [Theory]
    [Row("G54")]
    [InlineData(1, "handlers")]
    [InlineData(3, "handlers", "seats")]
    public void The_attempts_of_handlers_take_effect_whole(long seed, params string[] features)
    {
        using var output = new StringWriter();
        var campaign = new Campaign(worker.Simulator, new(features, []), output);

        campaign.Run(seed);

        Assert.True(campaign.Failures is [], output.ToString());
    }

    [Theory]
    [Row("G56")]
    [MemberData(nameof(FixedSeatSeeds))]
    public void A_seed_with_seats_passes_and_repeats_exactly(long seed)
    {
        using var output = new StringWriter();
        var campaign = new Campaign(worker.Simulator, new(["seats"], []), output)
        {
            KeepsTraces = true,
        };

        campaign.Run(seed);

        Assert.True(campaign.Failures is [], output.ToString());
        Assert.True(campaign.FindUnrepeatable(worker.Other) is [], output.ToString());
    }

    [Theory]
    [Row("G56")]
    [InlineData(2, "disk-members")]
    [InlineData(12, "disk-members", "messages")]
    [InlineData(2, "services")]
    public void The_one_store_keeps_its_promises_with_outside_peers(
        long seed, params string[] features)
    {
        using var output = new StringWriter();
        var campaign = new Campaign(worker.Simulator, new(features, []), output);

        campaign.Run(seed);

        Assert.True(campaign.Failures is [], output.ToString());
    }

    [Theory]
    [Row("G57")]
    [InlineData(1, "holds")]
    [InlineData(2, "holds", "seats")]
    [InlineData(1, "erasing")]
    [InlineData(2, "erasing", "seats")]
    public void Retention_and_erasure_remove_only_what_they_should(
        long seed, params string[] features)
    {
        using var output = new StringWriter();
        var campaign = new Campaign(worker.Simulator, new(features, []), output);

        campaign.Run(seed);

        Assert.True(campaign.Failures is [], output.ToString());
    }

    [Theory]
    [Row("G58")]
    [InlineData(6, "pauses")]
    [InlineData(7, "pauses", "seats")]
    public void Paused_workers_stop_and_lose_no_message(long seed, params string[] features)
    {
        using var output = new StringWriter();
        var campaign = new Campaign(worker.Simulator, new(features, []), output);

        campaign.Run(seed);

        Assert.True(campaign.Failures is [], output.ToString());
    }

    [Fact]
    public void The_fixed_seeds_use_every_feature_and_every_fault()
    {
        var used = Seeds.Select(StoryGenerator.Unrestricted.Generate)
            .Concat(SeatSeeds.Select(new StoryGenerator(["seats"], []).Generate))
            .Append(StoryGenerator.Optional.Generate(2))
            .Append(new StoryGenerator(["holds", "erasing", "pauses"], []).Generate(1))
            .SelectMany(story => story.Steps.Select(step => step.Feature ?? step.Command.Name)
                .Concat(story.Features.Select(feature => feature.Name)));
        var all = Feature.CreateAll().Select(feature => feature.Name)
            .Concat(Fault.All.Select(fault => fault.Name));

        Assert.Empty(all.Except(used));
    }
}
