using System.Text;
using Akka.Configuration;
using Gossip.Actors;
using Gossip.Actors.Api.Options.Keys;
using Gossip.Host.Configuration;
using Gossip.Mqtt.Hosting;
using Gossip.Tests;
using Microsoft.Extensions.Configuration;

namespace Gossip.Host.Tests.Configuration;

/// <summary>Settings as people type them, in files as people save them.</summary>
[Slow]
public sealed class TypedSettingsTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Theory]
    [InlineData("push", "False", "false")]
    [InlineData("push", "OFF", "false")]
    [InlineData("transport", "TCP", "tcp")]
    [InlineData("sizes.payload-bytes-max", "512KB", "500 KiB")]
    [InlineData("sizes.payload-bytes-max", "512 kib", "512 KiB")]
    [InlineData("retention.bytes-max", "1gb", "1000000000")]
    [InlineData("retention.keep", "1 min", "1 m")]
    [InlineData("retention.keep", "10 Sec", "10 s")]
    [InlineData("retention.keep", "2 Days", "48 h")]
    [InlineData("retention.keep", "00:00:10", "10 s")]
    [InlineData("retention.keep", "1.02:00:00", "26 h")]
    [InlineData("retention.keep", "0", "0")]
    [InlineData("trust.known-min", "2E-01", "0.2")]
    public void A_value_means_the_same_in_every_source(string name, string typed, string meant)
    {
        var key = Schema.ByPath[$"gossip.{name}"];
        var hocon = $"{key.Path} = \"{typed}\"";
        ConfigurationResult[] commands = [Read(hocon), Read("gossip {}", key.Variable, typed)];
        BoundOptions[] applications = [BindHocon(hocon), BindSection(name, typed)];

        Assert.All(commands, result => Assert.Equal(
            (meant, 0, 0), (key.Show(result.Settings), result.Errors.Count, result.Notes.Count)));
        Assert.All(applications, bound => Assert.Equal(
            (meant, 0), (key.Show(new(bound.Options, "")), bound.Warnings.Count)));
    }

    [Theory]
    [InlineData("INFO", "info")]
    [InlineData("Information", "info")]
    [InlineData("warning", "warn")]
    public void Log_levels_may_have_the_names_of_dotnet(string typed, string meant) => Assert.Equal(
        meant,
        Schema.ByPath["gossip.log-level"].Show(Read($"gossip.log-level = {typed}").Settings));

    [Theory]
    [InlineData("1M", "could mean minutes or months")]
    [InlineData("1 month", "'month' is not a unit of time")]
    [InlineData("\"10:30\"", "is not in the form [d.]hh:mm:ss")]
    [InlineData("\"48:00:00\"", "is not in the form [d.]hh:mm:ss")]
    public void An_ambiguous_duration_is_refused(string typed, string message) => Assert.Contains(
        message, Assert.Single(Read($"gossip.retention.keep = {typed}").Errors).Message,
        StringComparison.Ordinal);

    [Fact]
    public void A_timeout_without_a_unit_keeps_its_meaning_and_gets_a_warning()
    {
        const string Hocon = "\ngossip.times.pull-grace = 30";
        var result = Read(Hocon);

        Assert.Empty(result.Errors);
        Assert.Equal(TimeSpan.FromMilliseconds(30), result.Settings.Options.Times.PullGrace);
        Assert.StartsWith($"{_file}:2:", Assert.Single(result.Notes), StringComparison.Ordinal);
        Assert.Matches("30 has no unit", Assert.Single(BindHocon(Hocon).Warnings));
    }

    [Row("G53")]
    [Theory]
    [InlineData("retention.keep", "30", " d")]
    [InlineData("retention.keep-keys", "30", " d")]
    [InlineData("retention.keep-deletions", "30", " d")]
    [InlineData("retention.memory-keep", "30000", " ms")]
    [InlineData("retention.message-id-window", "3600", " s")]
    [InlineData("retention.grace", "30", " m")]
    [InlineData("retention.bytes-max", "16", " GiB")]
    [InlineData("retention.topic-bytes-max", "16", " B")]
    [InlineData("retention.topics", "a;keep=30", "d")]
    [InlineData("retention.topics", "a;bytes-max=16", "B")]
    [InlineData("entities.forget-deleted", "30", " d")]
    [InlineData("times.stop-timeout", "30", " s")]
    [InlineData("times.handler-stop-timeout", "30", " s")]
    public void A_limit_that_deletes_needs_a_unit_in_every_source(
        string name, string typed, string unit)
    {
        var key = Schema.ByPath[$"gossip.{name}"];
        string[] refusals =
        [
            Assert.Single(Read(Hocon(typed)).Errors).Message,
            Assert.Single(Read("gossip {}", key.Variable, typed).Errors).Message,
            Assert.Throws<GossipException>(() => BindHocon(Hocon(typed))).Message,
            Assert.Throws<GossipException>(() => BindSection(name, typed)).Message,
        ];
        Assert.All(refusals, refusal => Assert.Matches("needs a unit", refusal));

        var shown = key.Show(Read(Hocon(typed + unit)).Checked().Settings);
        Assert.Equal(shown, key.Show(new(BindSection(name, typed + unit).Options, "")));
        Assert.Equal(shown, key.Show(Read($"{key.Path} = {shown}").Checked().Settings));

        string Hocon(string value) =>
            key.IsList ? $"{key.Path} = [\"{value}\"]" : $"{key.Path} = {value}";
    }

    [Row("G53")]
    [Theory]
    [InlineData("topics = [{ topic = a, bytes-max = 16 }]", 1)]
    [InlineData("topics = [{ topic = a, keep = 16 }]", 1)]
    [InlineData("topics = [\"a;keep=0\", \"b;bytes-max=0\", \"16;bytes-max=65536\"]", 0)]
    [InlineData("keep = 0, bytes-max = 0, topic-bytes-max = 1048576", 0)]
    public void Only_an_ambiguous_number_needs_a_unit(string settings, int errors) =>
        Assert.Equal(errors, Read($"gossip.retention {{ {settings} }}").Errors.Count);

    [Fact]
    public void A_limit_of_a_topic_can_be_null_but_not_a_list()
    {
        const string json = """
            { "gossip": { "retention": { "topics": [
              { "topic": "a", "keep": "1m", "bytes-max": null },
              { "topic": "b", "keep": null, "bytes-max": 0 }] } } }
            """;
        using var file = new MemoryStream(Encoding.UTF8.GetBytes(json));
        var section = SettingNode.Of(new ConfigurationBuilder().AddJsonStream(file).Build());
        TopicLimits[] expected =
            [new("a") { Keep = TimeSpan.FromMinutes(1) }, new("b") { BytesMax = 0 }];

        Assert.Equal(
            expected, OptionsBinder.Bind(section, isHocon: false, null).Options.Retention.Topics);
        Assert.Equal(expected, BindHocon(json).Options.Retention.Topics);
        Assert.Equal(expected, Read(json).Settings.Options.Retention.Topics);

        var withList = json.Replace("null", "[1]", StringComparison.Ordinal);
        Assert.Throws<GossipException>(() => BindHocon(withList));
        Assert.NotEmpty(Read(withList).Errors);
    }

    [Theory]
    [InlineData("max-connections", "connections-max")]
    [InlineData("max-queue-bytes", "queue-bytes-max")]
    [InlineData("max-payload-bytes", "payload-bytes-max")]
    [InlineData("max-name-bytes", "name-bytes-max")]
    [InlineData("max-subscriptions", "subscriptions-max")]
    [InlineData("max-shared-subscriptions", "shared-subscriptions-max")]
    [InlineData("max-session-expiry", "session-expiry-max")]
    [InlineData("max-keep-alive", "keep-alive-max")]
    [InlineData("allowed-origins", "origins")]
    public void The_name_of_an_MQTT_option_leads_to_its_key(string option, string key)
    {
        var section = new ConfigurationBuilder()
            .AddInMemoryCollection([new($"Gossip:Mqtt:{OptionsBinder.DotNetName(option)}", "1")])
            .Build().GetSection("Gossip:Mqtt");

        var ofApplication = Assert.Throws<GossipException>(
            () => ListenerSection.Create().Read(SettingNode.Of(section), isHocon: false));
        var ofCommand = Assert.Single(Read($"gossip.mqtt.{option} = 1").Errors);

        Assert.Matches(
            $"mean 'Gossip:Mqtt:{OptionsBinder.DotNetName(key)}'", ofApplication.Message);
        Assert.Matches($"mean 'gossip.mqtt.{key}'", ofCommand.Message);
    }

    [Fact]
    public void A_file_means_the_same_in_every_Unicode_encoding_and_with_every_line_ending() =>
        Assert.All(
            SavedForms.Of("# The Köln site\ngossip.network = köln\ngossip.topics = [a\nb]\n"),
            bytes =>
            {
                var result = Read(bytes);
                Assert.Empty(result.Errors);
                Assert.Equal("köln", result.Settings.Options.Network);
                Assert.Equal(2, result.Settings.Options.Topics.Count);
            });

    [Theory]
    [InlineData("gossip:\n  network: test\n", "1:7: A value is missing after ':'")]
    [InlineData("g\0o\0", "1:1: This line has a NUL character, like UTF-16 without a byte")]
    [InlineData("gossip {\n  network:\n    test\n  push = @\n}", "4:10: '@' is not allowed")]
    [InlineData("gossip {}\n\ngossip.network = köln", "3:1: This line is not valid UTF-8.")]
    public void A_file_that_cannot_be_read_gets_one_error_with_the_cause_and_no_warning(
        string text, string message)
    {
        var result = Read(Encoding.Latin1.GetBytes(text));

        var error = Assert.Single(result.Errors);
        Assert.StartsWith(
            $"{_file}:{message}", $"{error.Location}: {error.Message}", StringComparison.Ordinal);
        Assert.Empty(result.Notes);
    }

    private static BoundOptions BindHocon(string text) => OptionsBinder.Bind(
        SettingNode.Of(ConfigurationFactory.ParseString(text)), isHocon: true, null);

    private static BoundOptions BindSection(string name, string value) => OptionsBinder.Bind(
        SettingNode.Of(new ConfigurationBuilder()
            .AddInMemoryCollection([new($"Gossip:{name.Replace('.', ':')}", value)]).Build()),
        isHocon: false, null);

    private ConfigurationResult Read(string text, string variable = "OTHER", string value = "") =>
        Read(Encoding.UTF8.GetBytes(text), variable, value);

    private ConfigurationResult Read(byte[] bytes, string variable = "OTHER", string value = "")
    {
        File.WriteAllBytes(_file, bytes);
        return ConfigurationLayers.Read(
            NodeRole.Seed, _file, new Dictionary<string, string> { [variable] = value }, []);
    }
}
