using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Tests.Groups;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Library;

/// <summary>Filters with several subject patterns, or with other spellings of a header.</summary>
[Row("G25")]
public sealed class FilterTests
{
    [Theory]
    [InlineData("Content-Type", "text/plain", true)]
    [InlineData("content-type ", " text/plain", true)]
    [InlineData("content-type", "TEXT/PLAIN", false)]
    [InlineData("contenttype", "text/plain", false)]
    [InlineData("tier", "gold", true)]
    [InlineData("Tier", "gold", false)]
    [InlineData("Tier", "silver", true)]
    public void A_header_is_found_in_another_spelling_unless_the_exact_one_exists(
        string name, string value, bool matches)
    {
        var payload = new Payload(
            default,
            [new("content-type", "text/plain"), new("tier", "gold"), new("Tier", "silver")]);
        var headers = new Dictionary<string, string> { [name] = value };
        var filter = new MessageSelector { Headers = headers }.ToFilter()!;

        Assert.Equal(matches, filter.Matches(payload));
    }

    [Theory]
    [InlineData("acme", "acme ", false)]
    [InlineData("", " ", false)]
    [InlineData("acme ", "acme ", true)]
    public void White_space_in_the_value_of_a_message_counts(
        string wanted, string actual, bool matches)
    {
        var headers = new Dictionary<string, string> { ["tenant"] = wanted };
        var filter = new MessageSelector { Headers = headers }.ToFilter()!;

        Assert.Equal(matches, filter.Matches(new(default, [new("tenant", actual)])));
    }

    [Fact]
    public void The_text_that_workers_compare_is_that_of_release_0_2_0_and_ignores_order()
    {
        var headers = new Dictionary<string, string> { ["b"] = "1", ["Content-Type "] = " a/b" };

        Assert.Equal(
            "subject=a.>&header=Content-Type%20=%20a%2Fb&header=b=1",
            TextOf(new() { Subject = "a.>", Headers = headers }));
        Assert.Equal("subject=a", TextOf(new() { Subjects = ["a", "a"] }));
        Assert.Equal("subject=a or b", TextOf(new() { Subjects = ["b", "a"] }));
        Assert.Equal("subject=a or b", TextOf(new() { Subject = "b", Subjects = ["a"] }));

        static string TextOf(MessageSelector selector) => $"{selector.ToFilter()}";
    }

    [Fact]
    public void An_empty_list_or_an_invalid_pattern_is_refused()
    {
        string[][] lists = [[], ["a", "b*"], ["a", null!]];

        Assert.All(lists, list => Assert.Throws<ArgumentException>(
            () => new MessageSelector { Subjects = list }.ToFilter()));
    }

    [Fact]
    public async Task Subscriptions_and_groups_get_what_matches_any_pattern_once()
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        await node.PublishAsync("news", "none");
        foreach (var subject in new[] { "orders.eu", "orders.us", "refunds.eu", "other", "end" })
        {
            await node.PublishAsync("news", subject, new PublishOptions { Subject = subject });
        }

        var filter = new MessageSelector { Subjects = ["orders.*", "*.eu", "end"] };
        string[] selected = ["orders.eu", "orders.us", "refunds.eu", "end"];
        var read = await MessageIdTests.ReadToEndAsync(node, new() { Filter = filter });
        Assert.Equal(selected, read);
        var rig = new GroupRig();
        await rig.JoinAsync(node, "a", GroupRig.Options with { Filter = filter });
        await rig.FinishedAsync(selected.Length, node);
        Assert.Equal(selected.Order(), rig.Messages.Order());
    }
}
