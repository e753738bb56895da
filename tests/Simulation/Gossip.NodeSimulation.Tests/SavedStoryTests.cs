using System.Globalization;
using Xunit.Abstractions;

namespace Gossip.NodeSimulation.Tests;

/// <summary>The part of the simulation that runs for every change.</summary>
[Slow]
[Row("G41")]
[Collection(nameof(SharedWorker))]
public sealed class SavedStoryTests(SharedWorker worker, ITestOutputHelper log)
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

    /// <summary>The story depends on timing, and would otherwise pass without its race.</summary>
    [Fact]
    [Row("G56")]
    public void The_story_of_a_refused_append_has_one()
    {
        var story = SavedStories.Read("an-erasure-refuses-the-append-of-an-outside-message");

        Assert.Contains(OneStoreClient.Refused.Text, worker.Simulator.Run(story).Situations.Keys);
    }

    /// <summary>
    /// The story is too long to be saved. Its checks verify the order of each key, and that every
    /// message is handled.
    /// </summary>
    [Fact]
    [Row("G55")]
    public void After_a_handler_has_failed_for_an_hour_its_group_catches_up_in_two_minutes()
    {
        const int Keys = 150, Begin = 20, End = Begin + 3600;

        // Each key has a message at the beginning, and another in the course of the hour.
        var steps = Enumerable.Range(0, 2 * Keys).Select(number =>
        {
            var at = Begin + (number < Keys ? 0 : (number - Keys) * (End - Begin) / (Keys - 1));
            return $"{at} messages.publish at=A n={number} partition=k{number % Keys} "
                + $"down={End - at}";
        });
        var story = string.Join('\n', ["seed 1", "members A", "feature messages", .. steps]);

        var outcome = worker.Simulator.Run(StoryFormat.Parse(story));

        Assert.Empty(outcome.Findings);
        var failures = TimesOf($" {DefaultGroup.Failed} ");
        var busiest = failures.Skip(Keys).CountBy(time => (int)time).Max(second => second.Value);
        var caughtUp = TimesOf($" {DefaultGroup.Finished} ")[(2 * Keys) - 1] - End;
        var logged = TimesOf(" Information ", " Warning ", " Error ", " Critical ")
            .Count(time => time is >= Begin and <= End + 120);
        log.WriteLine($"{failures.Count} failures, at most {busiest} retries a second");
        log.WriteLine($"Caught up after {caughtUp:F0} s, with {logged} log lines");

        // A second's allowance of 50 retries can be saved up.
        Assert.InRange(busiest, 1, 100);
        Assert.InRange(failures.Count, Keys * 60, Keys * 70);
        Assert.InRange(caughtUp, 0, 120);
        Assert.InRange(logged, 1, 49);

        List<double> TimesOf(params string[] texts) =>
        [
            .. outcome.Trace
                .Where(line => texts.Any(text => line.Contains(text, StringComparison.Ordinal)))
                .Select(line => double.Parse(line[..8], CultureInfo.InvariantCulture)),
        ];
    }
}
