using Gossip.Tests;

namespace Gossip.Host.Tests.Compatibility;

/// <summary>
/// Checks that the program still offers everything that a release offered. Additions always pass.
/// <see cref="ReleaseLists"/> explains how to record a new release.
/// </summary>
[Slow]
public sealed class ReleasedSurfaceTests
{
    [Fact]
    public void Released_commands_arguments_and_flags_still_exist() =>
        AssertNothingIsMissing("commands", CommandSurface.List());

    [Fact]
    public void Released_settings_and_environment_variables_still_exist() =>
        AssertNothingIsMissing("settings", SettingSurface.List());

    [Fact]
    public void Released_error_codes_and_exit_codes_still_exist() =>
        AssertNothingIsMissing("errors", ErrorSurface.List());

    [Fact]
    public async Task Released_routes_and_query_parameters_still_exist() =>
        AssertNothingIsMissing("routes", await RouteSurface.ListAsync());

    [Fact]
    public async Task Released_metrics_and_labels_still_exist() =>
        AssertNothingIsMissing("metrics", await MetricSurface.ListAsync());

    [Fact]
    public void Released_JSON_types_still_have_their_fields() =>
        AssertNothingIsMissing("json-types", JsonTypeSurface.List());

    [Fact]
    public async Task Released_routes_and_commands_still_write_their_JSON_fields() =>
        AssertNothingIsMissing("json-output", await JsonOutputSurface.ListAsync());

    [Fact]
    public void Released_server_sent_events_still_exist() =>
        AssertNothingIsMissing("events", EventSurface.List());

    private static void AssertNothingIsMissing(string kind, IEnumerable<string> surface)
    {
        string[] current = [.. surface];
        var lists = ReleaseLists.OfRepository;
        if (Environment.GetEnvironmentVariable(ReleaseLists.RecordVariable) is { Length: > 0 } name)
        {
            lists.Record(name, kind, current);
        }

        Assert.NotEmpty(lists.Read(ReleaseLists.FirstRelease, kind));
        var missing = lists.Missing(kind, current);
        Assert.True(
            missing.Count == 0,
            "Programs may depend on these items of a release, but they no longer exist. Restore "
            + $"them; do not edit the release's list.\n{string.Join('\n', missing)}");
    }
}
