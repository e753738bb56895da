using System.Reflection;
using Gossip.Mqtt.Hosting;
using Gossip.Tests;
using Gossip.Tests.Releases;

namespace Gossip.Host.Tests.Compatibility;

/// <summary>
/// Checks that the program still offers everything that a release offered. Additions always pass.
/// <see cref="ReleaseLists"/> explains how to record a new release.
/// </summary>
[Slow]
public sealed class ReleasedSurfaceTests
{
    /// <summary>The tests of the EF Core package list that package.</summary>
    private static readonly string[] AssemblyNames =
        ["gossip", "Gossip.Actors", "Gossip.AspNetCore", "Gossip.FusionCache", "Gossip.Mqtt"];

    private static IEnumerable<Assembly> Assemblies => AssemblyNames.Select(Assembly.Load);

    [Fact]
    public void Released_commands_arguments_and_flags_still_exist() =>
        ReleasedItems.AssertNoneIsMissing("commands", CommandSurface.List());

    [Fact]
    public void Released_settings_and_environment_variables_still_exist() =>
        ReleasedItems.AssertNoneIsMissing("settings", SettingSurface.List());

    [Fact]
    public void Released_error_codes_and_exit_codes_still_exist() =>
        ReleasedItems.AssertNoneIsMissing("errors", ErrorSurface.List());

    [Fact]
    public async Task Released_routes_and_query_parameters_still_exist() =>
        ReleasedItems.AssertNoneIsMissing("routes", await RouteSurface.ListAsync());

    [Fact]
    public async Task Released_metrics_and_labels_still_exist() =>
        ReleasedItems.AssertNoneIsMissing("metrics", await MetricSurface.ListAsync());

    [Fact]
    public void Released_JSON_types_still_have_their_fields() =>
        ReleasedItems.AssertNoneIsMissing("json-types", JsonTypeSurface.List());

    [Fact]
    public async Task Released_routes_and_commands_still_write_their_JSON_fields() =>
        ReleasedItems.AssertNoneIsMissing("json-output", await JsonOutputSurface.ListAsync());

    [Fact]
    public void Released_server_sent_events_still_exist() =>
        ReleasedItems.AssertNoneIsMissing("events", EventSurface.List());

    [Fact]
    public void Released_MQTT_settings_of_applications_still_exist()
    {
        var keys = ListenerKeys.All.Select(setting => setting.Key.Name);
        ReleasedItems.AssertNoneIsMissing("mqtt-settings", keys, ReleaseLists.FirstWithFormats);
    }

    [Fact]
    public void Released_log_events_still_have_their_ids_and_properties()
    {
        var events = Assemblies.SelectMany(AssemblySurface.ListLogEvents);
        ReleasedItems.AssertNoneIsMissing("log-events", events, ReleaseLists.FirstWithFormats);
    }

    [Fact]
    public void Released_problem_codes_still_exist()
    {
        var codes = Assemblies.SelectMany(AssemblySurface.ListProblemCodes);
        ReleasedItems.AssertNoneIsMissing("problems", codes, ReleaseLists.FirstWithFormats);
    }
}
