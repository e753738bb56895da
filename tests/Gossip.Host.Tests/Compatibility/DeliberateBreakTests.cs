using System.Text.RegularExpressions;
using Gossip.Tests;
using Gossip.Tests.Releases;

namespace Gossip.Host.Tests.Compatibility;

/// <summary>Checks that a break is excused only if the changelog tells users what to do.</summary>
public sealed partial class DeliberateBreakTests
{
    [Fact]
    public void The_breaks_are_the_upgrade_steps_of_this_version()
    {
        var version = typeof(Actors.GossipNode).Assembly.GetName().Version!.ToString(3);
        var newest = SourceTree.Read("CHANGELOG.md").Split("\n## ")[1];
        var steps = newest.Split("\n### Upgrade steps").Skip(1)
            .SelectMany(section => Step().Matches(section)).Select(step => step.Groups[1].Value);

        Assert.StartsWith(version, newest, StringComparison.Ordinal);
        Assert.Equal(DeliberateBreaks.OfRepository.Sentences, steps);
    }

    [Fact]
    public void A_missing_name_is_a_fault_unless_a_break_of_its_list_excuses_it()
    {
        var breaks = new DeliberateBreaks(
            "# A comment\nIt is gone.\n    flags: b: 1\n    api: c\n");

        var faults = ShownNames.FindFaults(
            ["a", "b: 1", "c"], ["a", "new"], breaks.ItemsOf("flags"));

        Assert.Equal(["It is gone."], breaks.Sentences);
        Assert.Equal(["The manual shows a missing name: c"], faults);
    }

    [Fact]
    public void A_break_must_not_excuse_a_name_that_exists_or_was_never_shown() => Assert.Equal(
        ["A break excuses nothing: a", "A break excuses nothing: b"],
        ShownNames.FindFaults(["a"], ["a"], ["a", "b"]));

    /// <summary>A step without a bold sentence matches with an empty one, and so fails.</summary>
    [GeneratedRegex(@"^- (?:\*\*(.+?)\*\*)?", RegexOptions.Multiline)]
    private static partial Regex Step();
}
