using System.Globalization;
using Akka.Configuration;
using Gossip.Actors;
using Gossip.Actors.Api.Options.Keys;
using Gossip.Host.Configuration;
using Gossip.Mqtt;
using Gossip.Mqtt.Hosting;
using Gossip.Tests;
using Microsoft.Extensions.Configuration;

namespace Gossip.Host.Tests.Configuration;

/// <summary>Code, both sources of an application and the command allow the same values.</summary>
[Row("F1")]
public sealed class RangeAgreementTests : IDisposable
{
    private const long Second = TimeSpan.TicksPerSecond;
    private const long Hour = TimeSpan.TicksPerHour;

    /// <summary>The bounds are repeated here, so that no range shrinks unnoticed.</summary>
    private static readonly (string Key, string Property, long Min, long Max)[] MqttRanges =
    [
        ("keep", "Keep", 1, long.MaxValue),
        ("keep-bytes", "KeepBytes", 1, long.MaxValue),
        ("queue-bytes-max", "MaxQueueBytes", 1024, 240 * 1024),
        ("connections-max", "MaxConnections", 1, int.MaxValue),
        ("payload-bytes-max", "MaxPayloadBytes", 1, 1 << 20),
        ("name-bytes-max", "MaxNameBytes", 1, 1024),
        ("subscriptions-max", "MaxSubscriptions", 0, 10_000),
        ("shared-subscriptions-max", "MaxSharedSubscriptions", 0, 1024),
        ("session-expiry-max", "MaxSessionExpiry", Second, int.MaxValue * Second),
        ("keep-alive-max", "MaxKeepAlive", Second, ushort.MaxValue * Second),
        ("connect-timeout", "ConnectTimeout", Second / 10, Hour),
        ("node-timeout", "NodeTimeout", Second, Hour),
        ("handover-timeout", "HandoverTimeout", Second / 10, Hour),
        ("shared-ack-timeout", "SharedAckTimeout", Second, Hour),
        ("start-timeout", "StartTimeout", 0, Hour),
    ];

    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Fact]
    public void The_table_has_every_range_of_the_listener() => Assert.Equal(
        ListenerKeys.All.Where(key => key.Key.Type.Bounds is not null).Select(key => key.Name),
        MqttRanges.Select(range => range.Key));

    [Fact]
    public void All_paths_agree_at_each_bound_of_the_listener() => Assert.All(MqttRanges, range =>
    {
        var property = typeof(MqttOptions).GetProperty(range.Property)!;
        foreach (var (value, isAllowed) in Around(range.Min, range.Max, property.PropertyType))
        {
            var options = new MqttOptions();
            property.SetValue(options, value);

            Assert.Equal(
                isAllowed ? [] : [range.Property],
                options.Validate().Select(problem => problem.Split(' ')[0]));
            AssertSources($"mqtt.{range.Key}", value, isAllowed, (root, isHocon) =>
                ListenerSection.Create().Read(root.Children.Single(), isHocon));
        }
    });

    [Fact]
    public void All_paths_agree_at_each_bound_of_the_node() => Assert.All(
        OptionKeys.All.Where(key => key.Type.Bounds is not null),
        key =>
        {
            var property = new SettingProperty<GossipOptions>(key.Name);
            var (min, max) = key.Type.Bounds!.Value;
            var type = property.Get(new())?.GetType() ?? typeof(TimeSpan?);
            foreach (var (value, isAllowed) in Around(min, max, type))
            {
                var refusal = $"{key.Name.Split('.')[^1]}: must be from ";

                Assert.Equal(isAllowed, !property.With(new(), value).Refusals()
                    .Any(text => text.StartsWith(refusal, StringComparison.Ordinal)));
                AssertSources(key.Name, value, isAllowed, (root, isHocon) =>
                    OptionsBinder.Bind(root, isHocon, null));
            }
        });

    [Theory]
    [InlineData("clients-topic", "mqtt", "ClientsTopic")]
    [InlineData("topic", "memory:a", "Topic")]
    [InlineData("clients-topic", "memory:a", "ClientsTopic")]
    [InlineData("memory-topic", "a", "MemoryTopic")]
    [InlineData("request-topics.0", "mqtt", "RequestTopics")]
    [InlineData("listen.0", "mqtts://127.0.0.1:0", "Listen")]
    [InlineData("listen.0", "0.0.0.0:0?allow-anonymous=true", "Listen")]
    public void Applications_and_the_command_refuse_the_same_conflicts(
        string key, string value, string property)
    {
        var section = ListenerSection.Create();
        section.Read(SectionOf($"mqtt.{key}", value).Children.Single(), isHocon: false);

        var ofApplication = Assert.Single(ListenerSection.OptionsOf(section.Value).Validate());
        var ofCommand = Assert.Single(Read($"gossip.mqtt.{key} = \"{value}\"").Errors);

        Assert.StartsWith($"{property} ", ofApplication, StringComparison.Ordinal);
        Assert.StartsWith(
            $"gossip.mqtt.{key.Split('.')[0]}: ", ofCommand.Message, StringComparison.Ordinal);
        Assert.StartsWith($"{_file}:1:", $"{ofCommand.Location}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("keep")]
    [InlineData("keep-bytes")]
    [InlineData("session-expiry-max")]
    public void A_retention_without_a_unit_is_refused(string key) => Assert.Matches(
        "needs a unit", Assert.Single(Read($"gossip.mqtt.{key} = 7000").Errors).Message);

    /// <summary>Returns both bounds, and the values next to them that the type can hold.</summary>
    private static IEnumerable<(object Value, bool IsAllowed)> Around(long min, long max, Type type)
    {
        var isTime = type == typeof(TimeSpan) || type == typeof(TimeSpan?);
        long[] beyond = max is int.MaxValue or long.MaxValue ? [min - 1] : [min - 1, max + 1];
        return beyond.Append(min).Append(max).Select(number => (
            isTime
                ? TimeSpan.FromTicks(number)
                : Convert.ChangeType(number, type, CultureInfo.InvariantCulture),
            number >= min && number <= max));
    }

    private static SettingNode SectionOf(string key, string text) => SettingNode.Of(
        new ConfigurationBuilder()
            .AddInMemoryCollection([new($"Gossip:{key.Replace('.', ':')}", text)]).Build());

    private void AssertSources(
        string key, object value, bool isAllowed, Action<SettingNode, bool> bind)
    {
        // The number in a size has at most twelve digits, so large ones need a larger unit.
        var text = value is long bytes and > int.MaxValue
            ? FormattableString.Invariant($"{bytes / 1_000_000_000m} GB")
            : value is long and > 0 ? $"{value} B"
            : $"{value}";
        var hocon = $"gossip.{key} = \"{text}\"";
        var range = $"expected {Schema.ByPath[$"gossip.{key}"].Expected}; ";
        var place = $"{_file}:1:{hocon.IndexOf('"', StringComparison.Ordinal) + 1}";
        string?[] refusals =
        [
            Record.Exception(() => bind(SectionOf(key, text), false))?.Message,
            Record.Exception(
                () => bind(SettingNode.Of(ConfigurationFactory.ParseString(hocon)), true))?.Message,
            Read(hocon).Errors.SingleOrDefault(error => $"{error.Location}" == place
                && error.Message.Contains(range, StringComparison.Ordinal))?.Message,
        ];

        Assert.All(refusals, refusal => Assert.True(
            isAllowed ? refusal is null : refusal?.Contains(range, StringComparison.Ordinal),
            $"{hocon}: {refusal ?? "it is accepted"}"));
    }

    private ConfigurationResult Read(string text)
    {
        File.WriteAllText(_file, text);
        return ConfigurationLayers.Read(NodeRole.Seed, _file, new Dictionary<string, string>(), []);
    }
}
