using System.Text;
using Akka.Configuration;
using Gossip.Actors;
using Gossip.Actors.Api.Options.Keys;
using Gossip.Actors.Protocol;
using Microsoft.Extensions.Configuration;

namespace Gossip.Tests.Library;

/// <summary>Options are read from appsettings.json, environment variables and HOCON.</summary>
[Slow]
public sealed class ConfigurationSectionTests
{
    [Fact]
    public void Values_are_read_in_the_forms_of_both_HOCON_and_NET()
    {
        var options = Bind("""
            "DataDirectory": "data", "Listen": null, "Push": false, "Transport": "WebSocket",
            "Topics": ["orders", "News"], "Bootstrap": [], "Mesh": {}, "Region": "EU",
            "TopicScopes": ["News=Region", { "Topic": "orders", "Scope": "Global" }],
            "Times": { "AcksTimeout": "00:00:01.5", "round-interval": "2 s" },
            "Retention": { "Keep": "7.00:00:00", "BytesMax": "10gib", "TopicBytesMax": 1048576 }
            """).Options;

        Assert.Equal(
            ("data", null, false, TransportKind.WebSocket, "EU"),
            (options.DataDirectory, options.Listen, options.Push, options.Transport,
                options.Region));
        Assert.Equal([new TopicRef("orders"), new TopicRef("News")], options.Topics);
        Assert.Equal("News=region orders=global", string.Join(' ', options.TopicScopes));
        Assert.Equal(TimeSpan.FromSeconds(1.5), options.Times.AcksTimeout);
        Assert.Equal(TimeSpan.FromSeconds(2), options.Times.RoundInterval);
        Assert.Equal(
            (TimeSpan.FromDays(7), 10L << 30, 1L << 20),
            (options.Retention.Keep, options.Retention.BytesMax, options.Retention.TopicBytesMax));
    }

    [Fact]
    public void A_preset_sets_its_options_and_settings_before_or_after_it_override_them()
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(
        [
            new("Cluster", "true"), new("Preset", "Site"), new("Retention:Keep", "1.00:00:00"),
        ]).Build();
        GossipOptions[] all =
        [
            OptionsBinder.Bind(SettingNode.Of(configuration), isHocon: false, null).Options,
            configuration.Get<GossipOptions>()!,
        ];

        Assert.All(all, options => Assert.True(options is
        {
            Preset: GossipPreset.Site, Cluster: true, MembersOnly: true, AdmitInvited: true,
            Retention: { KeepUnsent: true, Keep.TotalDays: 1 }, Discovery.Exchange: false,
        }));
    }

    [Fact]
    public void Environment_variables_override_the_file()
    {
        var (options, warnings) = Bind(
            """ "Listen": "a:1", "Bootstrap": ["a:1"], "Topics": [], "MembersOnly": false """,
            ("GOSSIP:LISTEN", "none"),
            ("Gossip:Bootstrap", "b:1, c:1"),
            ("Gossip:Topics:0", "orders"),
            ("Gossip:Topics:1", "*"),
            ("GOSSIP:ANTI_ENTROPY:FANOUT", "Adaptive"));

        Assert.Null(options.Listen);
        Assert.Equal(["b:1", "c:1"], options.Bootstrap);
        Assert.Equal([new TopicRef("orders"), TopicRef.AllOfMembers], options.Topics);
        Assert.Equal(GossipAntiEntropyOptions.AdaptiveFanout, options.AntiEntropy.Fanout);
        Assert.StartsWith("Gossip:Bootstrap", Assert.Single(warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(""" "DataDirectroy": "d" """, "Did you mean 'Gossip:DataDirectory'?")]
    [InlineData(""" "Nonsense": 1 """, "Unknown setting 'Gossip:Nonsense'.")]
    [InlineData(""" "AcksTimeout": "1s" """, "Did you mean 'Gossip:Times:AcksTimeout'?")]
    [InlineData(""" "Retension": { "Keep": "1d" }""", "Did you mean 'Gossip:Retention'?")]
    [InlineData(""" "Retention": { "Keep": 30 }""", "'30' needs a unit")]
    [InlineData(""" "Retention": { "Keep": "24:00:00" }""", "[d.]hh:mm:ss")]
    [InlineData(""" "Retention": { "Keep": "6M" }""", "Gossip:Retention:Keep: expected")]
    [InlineData(""" "Retention": { "Protected": ["my orders"] }""", "Gossip:Retention:Protected:")]
    [InlineData(""" "Retention": "1d" """, "expected a section")]
    [InlineData(""" "DataDirectory": "" """, "Gossip:DataDirectory: expected a directory")]
    [InlineData(""" "Network": null """, "found no value")]
    [InlineData(""" "Listen": ["a:1"] """, "found a list")]
    [InlineData(""" "Topics": { "a": "b" }""", "found the key 'a'")]
    [InlineData(""" "Push": "maybe", "Netwrok": "x" """, "?\nGossip:Push: expected true or false")]
    [InlineData(""" "Api": "127.0.0.1:1" """, "a setting of the gossip command")]
    [InlineData(""" "DataDirectory": "a", "DATA_DIRECTORY": "b" """, "the same option")]
    [InlineData("", "section 'Gossip' is missing or empty")]
    public void A_mistake_is_an_error_that_names_its_key(string json, string expected)
    {
        var error = Assert.Throws<GossipException>(() => Bind(json));
        Assert.Equal("options-invalid", error.Code);
        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Every_key_is_read_under_its_NET_name()
    {
        var expected = GossipOptions.LowResource;
        var values = OptionKeys.All.Select(key => (
            $"Gossip:{OptionsBinder.DotNetName(key.Name)}",
            Show(key, expected).Trim('"', '[', ']')));

        AssertEqual(expected, Bind("", [.. values]).Options);
    }

    [Theory]
    [InlineData("high-throughput")]
    [InlineData("low-resource")]
    public void A_preset_in_code_equals_its_file(string name)
    {
        var preset = name == "low-resource"
            ? GossipOptions.LowResource
            : GossipOptions.HighThroughput;

        AssertEqual(BindHocon(SourceTree.Read($"hocon/{name}.conf")), preset);
        Assert.Empty(preset.Refusals());
    }

    [Fact]
    public void HOCON_is_merged_with_its_fallbacks()
    {
        var options = BindHocon(ConfigurationFactory
            .ParseString("gossip { listen = null, topics = [a, b], times.pull-grace = 7 }")
            .WithFallback("gossip { topics = [c], bootstrap = [], times.acks-timeout = 3 s }"));

        Assert.Null(options.Listen);
        Assert.Equal([new TopicRef("a"), new TopicRef("b")], options.Topics);
        Assert.Equal(TimeSpan.FromMilliseconds(7), options.Times.PullGrace);
        Assert.Equal(TimeSpan.FromSeconds(3), options.Times.AcksTimeout);
    }

    [Theory]
    [InlineData("gossip.data-dirctory = d", "Did you mean 'gossip.data-directory'?")]
    [InlineData("gossip.sizes.mailbox-max = 1", "gossip.sizes.mailbox-max: expected a whole")]
    [InlineData("gosip.network = a", "Call AddHocon before WithGossip")]
    public void A_mistake_in_HOCON_is_an_error_that_names_its_key(string hocon, string expected) =>
        Assert.Contains(
            expected,
            Assert.Throws<GossipException>(() => BindHocon(hocon)).Message,
            StringComparison.Ordinal);

    private static string Show(OptionKey key, GossipOptions options) =>
        key.Type.Show(new SettingProperty<GossipOptions>(key.Name).Get(options));

    private static void AssertEqual(GossipOptions expected, GossipOptions actual) => Assert.All(
        OptionKeys.All,
        key => Assert.Equal((key.Name, Show(key, expected)), (key.Name, Show(key, actual))));

    private static GossipOptions BindHocon(Config hocon) =>
        OptionsBinder.Bind(SettingNode.Of(hocon), isHocon: true, null).Options;

    private static BoundOptions Bind(string members, params (string Key, string Value)[] variables)
    {
        using var json = new MemoryStream(Encoding.UTF8.GetBytes($"{{\"Gossip\": {{{members}}}}}"));
        var configuration = new ConfigurationBuilder()
            .AddJsonStream(json)
            .AddInMemoryCollection(
                variables.Select(v => KeyValuePair.Create<string, string?>(v.Key, v.Value)))
            .Build();
        return OptionsBinder.Bind(
            SettingNode.Of(configuration.GetSection("Gossip")), isHocon: false, null);
    }
}
