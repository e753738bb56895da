using Akka.Configuration;
using Gossip.Actors;
using Gossip.Actors.Api.Options.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Deletion;
using Gossip.Actors.Protocol.Memory;
using Microsoft.Extensions.Configuration;

namespace Gossip.Tests.Protocol;

/// <summary>How the limits of a single topic are read, chosen and compared.</summary>
[Row("G38")]
public sealed class TopicLimitChoiceTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private static readonly TopicLimits Telemetry =
        new("telemetry/*") { Keep = Minute, BytesMax = 16 << 20 };

    [Theory]
    [InlineData("a/b/c", "a/b/c")]
    [InlineData("a/b/cd", "a/b/c*")]
    [InlineData("a/x", "a/*")]
    [InlineData("b", "*")]
    [InlineData("a/x@OWNER", "a/*@OWNER")]
    [InlineData("b@OWNER", "*@hub")]
    public void The_most_specific_setting_wins_in_any_order(string topic, string expected)
    {
        using var key = Gossip.Actors.Keys.P256Signer.Generate();
        string[] patterns = ["a/*@OWNER", "a/b/c", "a/b/c*", "*", "a/*", "*@hub", "a/*@hub"];
        var settings = patterns.Select(text => new TopicLimits(Spell(text)) { Keep = Minute });

        Assert.All(
            [settings.ToArray(), settings.Reverse().ToArray()],
            order => Assert.Equal(
                Spell(expected),
                ChosenLimits.Of(new(Spell(topic)), order, null, _ => true).Keep?.Pattern));

        string Spell(string text) => text.Replace("OWNER", $"{key.Self}", StringComparison.Ordinal);
    }

    [Fact]
    public void A_policy_cannot_be_extended_and_protection_removes_all_limits()
    {
        var topic = new TopicName("telemetry/1");
        var chosen = ChosenLimits.Of(topic, [Telemetry], null, _ => false);
        var policy = new KeepBounds(2 * Minute, 1000);

        Assert.Equal(new(Minute, 1000), AppliedLimits.Of(new(), topic, chosen, policy).Effective);
        Assert.Equal(
            default, AppliedLimits.Of(new() { Protected = [topic] }, topic, chosen).Effective);
    }

    [Theory]
    [InlineData(0, 0, 1, 1, false)]
    [InlineData(1, 1, 1, 1, false)]
    [InlineData(2, 0, 1, 1, false)]
    [InlineData(1, 0, 0, 0, true)]
    [InlineData(1, 0, 2, 0, true)]
    [InlineData(2, 9, 1, 0, true)]
    public void A_peer_keeps_less_if_either_of_its_limits_is_lower(
        int peerMinutes, int peerBytes, int ownMinutes, int ownBytes, bool expected) =>
        Assert.Equal(
            expected,
            new KeepBounds(peerMinutes * Minute, peerBytes)
                .AreShorterThan(new(ownMinutes * Minute, ownBytes)));

    [Theory]
    [InlineData(1, 100)]
    [InlineData(101, 101)]
    [InlineData(0, 60_000)]
    public void A_memory_topic_keeps_entries_for_at_least_100_ms(int asked, int kept)
    {
        var limits = new TopicLimits("memory:a") { Keep = TimeSpan.FromMilliseconds(asked) };
        var chosen = ChosenLimits.Of(new(limits.Topic), [limits], null, _ => false);

        Assert.Equal(TimeSpan.FromMilliseconds(kept), MemoryLimits.Of(chosen, null, new()).Keep);
    }

    [Theory]
    [InlineData("{ topic = \"telemetry/*\", keep = 1 minute, bytes-max = 16 MiB }")]
    [InlineData("\"telemetry/*; keep = 1m; bytes-max = 16MiB\"")]
    public void An_element_is_read_from_HOCON(string element) =>
        Assert.Equal([Telemetry], BindHocon(element).Retention.Topics);

    [Fact]
    public void An_element_is_read_from_a_configuration_of_NET()
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(
        [
            new("Gossip:Retention:Topics:0:Topic", "telemetry/*"),
            new("Gossip:Retention:Topics:0:Keep", "00:01:00"),
            new("Gossip:Retention:Topics:0:BytesMax", "16777216"),
        ]).Build();

        var bound = OptionsBinder.Bind(SettingNode.Of(configuration), isHocon: false, null);

        Assert.Equal([Telemetry], bound.Options.Retention.Topics);
        Assert.Equal(
            [Telemetry], configuration.GetSection("Gossip").Get<GossipOptions>()!.Retention.Topics);
    }

    [Theory]
    [InlineData("{ topic = a }", "Set keep, bytes-max or both")]
    [InlineData("{ keep = 1 m }", "topics: invalid element { keep = 1 m }: It names no topic")]
    [InlineData("\"a;keep=1m;keep=2m\"", "'keep' is set twice")]
    [InlineData("{ topic = a, keep = 30 }", "needs a unit")]
    [InlineData("{ topic = a, kep = 1 m }", "found the key 'kep'")]
    [InlineData("{ topic = \"a*b\", keep = 1 m }", "last character")]
    [InlineData("{ topic = a, keep = 40000 d }", "36500 days")]
    public void An_invalid_element_is_refused(string element, string reason) => Assert.Contains(
        reason, Assert.Throws<GossipException>(() => BindHocon(element)).Message,
        StringComparison.Ordinal);

    private static GossipOptions BindHocon(string element) => OptionsBinder.Bind(
        SettingNode.Of(ConfigurationFactory.ParseString($"gossip.retention.topics = [{element}]")),
        isHocon: true, null).Options;
}
