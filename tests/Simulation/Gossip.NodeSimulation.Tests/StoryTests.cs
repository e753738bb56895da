namespace Gossip.NodeSimulation.Tests;

[Slow]
[Row("G41")]
public sealed class StoryTests
{
    private const string Short = """
        seed 7
        members A B
        feature messages
        2.000 kill at=B for=1
        9.000 messages.publish at=A n=9

        """;

    [Fact]
    public void Generated_stories_differ_and_are_read_back_unchanged()
    {
        var stories = Enumerable.Range(1, 200)
            .Select(seed => StoryGenerator.Unrestricted.Generate(seed) with { Seed = 0 })
            .Select(StoryFormat.Write)
            .ToList();

        Assert.Distinct(stories);
        Assert.All(stories, text => Assert.Equal(text, StoryFormat.Write(StoryFormat.Parse(text))));
    }

    [Fact]
    public void Comments_tabs_and_Windows_line_ends_change_nothing()
    {
        var edited = Short.Replace(' ', '\t').ReplaceLineEndings(" # remark\r\n\r\n");

        Assert.Equal(Short, StoryFormat.Write(StoryFormat.Parse(edited)));
    }

    [Theory]
    [InlineData("1 flood at=A", "no fault 'flood'")]
    [InlineData("feature mail", "no feature 'mail'")]
    [InlineData("1 memory.publish at=A", "'feature memory' must come first")]
    [InlineData("-1 kill at=A", "a time in seconds")]
    public void A_wrong_line_is_named(string line, string reason)
    {
        var error = Assert.Throws<FormatException>(() => StoryFormat.Parse(Short + line));

        Assert.StartsWith("Line 6 ", error.Message);
        Assert.Contains(reason, error.Message);
    }

    [Theory]
    [InlineData("1 messages.publsh at=A", "no step 'messages.publsh'")]
    [InlineData("1 messages.publish at=A akcs=2", "cannot have 'akcs=2'")]
    [InlineData("1 partition at=A from=B only=inn", "cannot have 'only=inn'")]
    [InlineData("1 kill at=A for=5s", "cannot have 'for=5s'")]
    public void A_typing_error_is_found_before_the_run(string line, string reason)
    {
        var story = StoryFormat.Parse(Short + line);

        var error = Assert.Throws<FormatException>(() => Vocabulary.Check(story));

        Assert.Contains(reason, error.Message);
    }

    [Fact]
    public void Shrinking_leaves_only_what_the_failure_needs()
    {
        var shrinker = new Shrinker(CreateLongStory(), HasBothCauses, runsMax: 100);

        Assert.Equal(Short, StoryFormat.Write(shrinker.Shrink()));
        Assert.False(shrinker.HasRunOut);
    }

    [Fact]
    public void Shrinking_ends_at_its_limit_with_a_story_that_still_fails()
    {
        var shrinker = new Shrinker(CreateLongStory(), HasBothCauses, runsMax: 5);

        Assert.True(HasBothCauses(shrinker.Shrink()));
        Assert.Equal((5, true), (shrinker.Runs, shrinker.HasRunOut));
    }

    [Fact]
    public void A_known_fault_explains_only_its_check_and_only_after_its_faults()
    {
        var known = KnownFault.Parse(Command.Parse("messages.lost after=clock,image"));
        var lost = new Finding("messages.lost", "") { After = FaultKinds.Image | FaultKinds.Kill };

        Assert.True(known.Explains(lost));
        Assert.False(known.Explains(lost with { After = FaultKinds.Kill }));
        Assert.False(known.Explains(lost with { Check = "messages.order" }));
    }

    private static Story CreateLongStory()
    {
        var others = Enumerable.Range(10, 20).Select(n =>
            $"{n} messages.publish at=C n={n}\n{n} memory.read at=A\n{n} pause at=D for=1\n");
        var causes = Short.Replace("for=1", "power for=1");
        return StoryFormat.Parse(
            $"{causes}members A B C D\nfeature memory\n{string.Concat(others)}");
    }

    private static bool HasBothCauses(Story story) =>
        story.Steps.Any(step => step.Command.Name == "kill")
        && story.Steps.Any(step => step.Command.Number("n") == 9);
}
