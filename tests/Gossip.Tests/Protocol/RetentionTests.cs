using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;

namespace Gossip.Tests.Protocol;

/// <summary>What is forgotten, by whose rule, and what never?</summary>
[Row("D12")]
public sealed class RetentionTests : RetentionRig
{
    private static readonly TopicName Chat = new("chat");

    [Fact]
    public void Without_a_bound_nothing_is_looked_at()
    {
        Begin(new());
        Carry(News);
        Assert.Empty(Sweep());
    }

    [Fact]
    public void What_is_too_old_goes_but_for_the_last_segment_of_a_log()
    {
        Begin(new() { Keep = TimeSpan.FromSeconds(100) });
        Carry(News);
        Fill(News, Of(Ann, 0, 10, 800_000), Of(Ann, 1, 10, 959_999), Of(Ann, 2, 10, 960_000),
            Of(Ann, 3, 10, 999_999), Of(Ben, 5, 10, 1));
        SettleClock();
        Assert.Equal([new(Ann, 2048)], Sweep());
    }

    [Fact]
    public void What_is_too_much_goes_oldest_first_over_all_logs()
    {
        Begin(new() { TopicBytesMax = 60 });
        Carry(News);
        Fill(News, Of(Ann, 0, 20, 100), Of(Ann, 1, 20, 300), Of(Ann, 2, 20, 400),
            Of(Ben, 0, 20, 200), Of(Ben, 1, 20, 500));
        Assert.Equal([new(Ann, 1024), new(Ben, 1024)], Sweep());
    }

    [Fact]
    public void The_stricter_of_policy_and_node_holds()
    {
        Begin(new() { TopicBytesMax = 1000, Keep = TimeSpan.FromSeconds(1000) });
        Carry(News);
        Tell(new Signal.RetentionTermsChanged(
            TopicId.OfPublic(News), TimeSpan.FromSeconds(500), 30));
        Fill(News, Of(Ann, 0, 10, 559_999), Of(Ann, 1, 10, 600_000), Of(Ann, 2, 10, 999_000));
        SettleClock();
        Assert.Equal([new(Ann, 1024)], Sweep());

        Fill(News, Of(Ann, 1, 20, 600_000), Of(Ann, 2, 20, 999_000));
        Assert.Equal([new(Ann, 2048)], Sweep());
    }

    [Fact]
    public void What_is_young_is_not_too_much()
    {
        Begin(new() { TopicBytesMax = 1, Grace = TimeSpan.FromSeconds(5) });
        Carry(News);
        Fill(News, Of(Ann, 0, 20, 994_999), Of(Ann, 1, 20, 995_000), Of(Ann, 2, 20, 999_000));
        Assert.Equal([new(Ann, 1024)], Sweep());
    }

    [Fact]
    public void The_nodes_own_quota_spares_what_is_protected_and_system_topics()
    {
        Begin(new() { BytesMax = 50, Protected = [TopicRef.Public(News)] });
        Carry(News);
        Carry(Chat);
        Carry(SystemTopic.Trust);
        Fill(SystemTopic.Trust, Of(Ann, 0, 10, 0), Of(Ann, 1, 10, 0));
        Fill(News, Of(Ann, 0, 20, 1), Of(Ann, 1, 20, 2));
        Fill(Chat, Of(Ann, 0, 10, 8), Of(Ann, 1, 10, 9), Of(Ann, 2, 10, 9));
        Assert.Equal([new(Ann, 2048)], Sweep());
    }

    [Fact]
    public void A_protected_topic_outlives_its_policy_too()
    {
        Begin(new() { Protected = [TopicRef.Public(News)] });
        Carry(News);
        Tell(new Signal.RetentionTermsChanged(TopicId.OfPublic(News), TimeSpan.FromSeconds(1), 1));
        Fill(News, Of(Ann, 0, 20, 1), Of(Ann, 1, 20, 2));
        Assert.Empty(Sweep());
    }

    [Theory]
    [InlineData("news", true)]
    [InlineData("plans", false)]
    public void A_label_protects_the_owned_topics_that_have_it(string label, bool isProtected)
    {
        var owned = TopicName.Of(label, Some.Author(1));
        Begin(new() { TopicBytesMax = 1, Protected = [TopicRef.Public(News)] });
        Carry(owned);
        Fill(owned, Of(Ann, 0, 20, 1), Of(Ann, 1, 20, 2));
        Assert.Equal(isProtected, Sweep().Count == 0);
    }

    [Fact]
    public void Much_goes_in_steps_that_follow_soon()
    {
        Begin(new() { TopicBytesMax = 1 });
        Carry(News);
        Fill(News, [.. Enumerable.Range(0, 40).Select(n => Of(Ann, n, 10, n))]);
        Assert.Equal([new(Ann, 16 * 1024)], Sweep());
        Assert.Equal(TimeSpan.FromSeconds(1), Next);
        Fill(News, [.. Enumerable.Range(30, 10).Select(n => Of(Ann, n, 10, n))]);
        Assert.Equal([new(Ann, 39 * 1024)], Sweep());
        Assert.Equal(new GossipRetentionOptions().SweepInterval, Next);
    }
}
