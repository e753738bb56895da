using System.Reflection;
using Gossip.Mqtt.Hosting;
using Gossip.Tests;
using Gossip.Tests.Releases;

namespace Gossip.Host.Tests.Compatibility;

/// <summary>
/// Checks that the names which the manual of the last release shows still exist. Additions always
/// pass.
/// </summary>
[Slow]
public sealed class ShownNameTests
{
    private static readonly string[] Packages =
        ["Actors", "AspNetCore", "EntityFrameworkCore", "FusionCache", "Mqtt", "TestKit"];

    private static IEnumerable<Assembly> Libraries =>
        Packages.Select(name => Assembly.Load($"Gossip.{name}"));

    private static IEnumerable<Assembly> Assemblies => Libraries.Append(Assembly.Load("gossip"));

    [Fact]
    public void Types_members_and_parameters_still_exist() =>
        ShownNames.AssertNoneIsMissing("api", Libraries.SelectMany(LibrarySurface.ListNames));

    [Fact]
    public void Commands_arguments_and_flags_still_exist() =>
        ShownNames.AssertNoneIsMissing("commands", CommandSurface.List());

    [Fact]
    public void Settings_and_environment_variables_still_exist() =>
        ShownNames.AssertNoneIsMissing("settings", SettingSurface.List());

    [Fact]
    public void MQTT_settings_of_applications_still_exist() => ShownNames.AssertNoneIsMissing(
        "mqtt-settings", ListenerKeys.All.Select(setting => setting.Key.Name));

    [Fact]
    public void Error_codes_and_exit_codes_still_exist() =>
        ShownNames.AssertNoneIsMissing("errors", ErrorSurface.List());

    [Fact]
    public void Problem_codes_still_exist() => ShownNames.AssertNoneIsMissing(
        "problems", Assemblies.SelectMany(LibrarySurface.ListConstants));

    [Fact]
    public void Log_events_keep_their_ids() => ShownNames.AssertNoneIsMissing(
        "log-events", Assemblies.SelectMany(LibrarySurface.ListLogEvents));

    [Fact]
    public async Task Routes_and_query_parameters_still_exist() =>
        ShownNames.AssertNoneIsMissing("routes", await RouteSurface.ListAsync());

    [Fact]
    public async Task Metrics_and_labels_still_exist() =>
        ShownNames.AssertNoneIsMissing("metrics", await MetricSurface.ListAsync());

    [Fact]
    public void JSON_fields_keep_their_types() =>
        ShownNames.AssertNoneIsMissing("json-types", JsonTypeSurface.List());

    [Fact]
    public async Task Routes_and_commands_still_write_their_JSON_fields() =>
        ShownNames.AssertNoneIsMissing("json-output", await JsonOutputSurface.ListAsync());

    [Fact]
    public void Server_sent_events_still_exist() =>
        ShownNames.AssertNoneIsMissing("events", EventSurface.List());
}
