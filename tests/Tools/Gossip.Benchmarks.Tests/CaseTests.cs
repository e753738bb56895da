using Gossip.Tests;

namespace Gossip.Benchmarks.Tests;

/// <summary>Does each case run, and say what others read? Tiny, and no word about speed.</summary>
[Slow]
public sealed class CaseTests
{
    [Theory]
    [InlineData(
        "throughput --count 50",
        "payloads_per_second cpu_seconds_per_1000_deliveries wire_bytes_per_delivery lost")]
    [InlineData(
        "disseminate --rate 100 --topics 3",
        "copies_mean hops_p99 p50_ms p99_ms max_ms disk_bytes_per_delivery lost")]
    [InlineData("catch-up --count 50", "entries seconds wire_bytes payload_bytes cpu_seconds")]
    [InlineData(
        "slow-link --count 20 --kbit 2000 --round-trip 10",
        "seconds wire_bytes ratio other_topic_ms copies disconnects")]
    [InlineData("catch-up --histories --count 100", "history logs cpu_seconds ratio heap_bytes")]
    [InlineData("restart --count 3000", "entries seconds memory_bytes")]
    [InlineData("verify --count 3000", "entries damaged seconds cpu_seconds memory_bytes_max")]
    [InlineData("repair --count 2000", "entries differences seconds metadata_bytes_max")]
    [InlineData("fleet --count 2", "memory_bytes_per_site idle_bytes_per_second_per_site")]
    [InlineData("idle", "memory_bytes_per_node cpu_percent_per_node idle_bytes_per_second")]
    [InlineData(
        "compare --count 50 --against pubsub,baseline",
        "system callers payloads_per_second p50_ms ratio")]
    [InlineData("batch --count 200", "plain_cpu_us ids_and_keys_cpu_us ratio")]
    [InlineData("typed-reading --count 200", "typed_cpu_ns by_hand_cpu_ns ratio")]
    [InlineData("failing-keys --count 200", "others_seconds ratio failed_attempts")]
    [InlineData("groups --count 50 --against none", "messages_per_second duplicates memory_bytes")]
    [InlineData(
        "latest --count 500 --writes-per-key 3 --grace 1 --against none",
        "gossip_per_second wire_bytes live_bytes stored_bytes disk_bytes")]
    [InlineData("mqtt-sessions --clients 100", "added_memory_bytes resume_seconds")]
    [InlineData(
        "mqtt-resume --count 10",
        "resume_ms resume_p99_ms resume_ms_behind_tenfold resume_p99_ms_behind_tenfold ratio")]
    [InlineData("idle-topics --count 5", "kind heap_bytes_per_topic cpu_percent")]
    [InlineData("latest-memory --count 12", "run refused counted_bytes heap_bytes")]
    [InlineData("memory --count 1", "busy_disk_bytes heap_bytes missed_by_stopped_reader")]
    [InlineData("signalr --clients 4 --against none", "broadcasts_per_second p50_ms cpu_seconds")]
    [InlineData("watchdog --count 20", "resets disk_bytes heap_bytes")]
    [InlineData("micro", "step microseconds")]
    [InlineData("many-logs --count 500", "logs seconds wire_bytes")]
    [InlineData(
        "reconcile --count 1000",
        "method entries authors differences pattern wire_bytes round_trips cpu_ms floor_bytes")]
    public async Task A_case_prints_its_figures(string arguments, string fields)
    {
        var (code, output, error) = await BenchmarkProcess.RunAsync(
        [
            .. arguments.Split(' '),
            "--nodes", "2", "--seconds", "0.3", "--warm-up", "0", "--json",
        ]);

        Assert.True(code == 0, error);
        var figures = BenchmarkProcess.Figures(output);
        Assert.NotEmpty(figures);
        Assert.All(figures, f =>
        {
            Assert.Equal(arguments.Split(' ')[0], f.GetProperty("case").GetString());
            Assert.True(f.TryGetProperty("load_average", out _));
            Assert.True(!f.TryGetProperty("lost", out var lost) || lost.GetInt64() == 0);
        });
        Assert.All(fields.Split(' '), field =>
            Assert.Contains(figures, f => f.TryGetProperty(field, out _)));
    }

    [Fact]
    public async Task An_aged_cluster_has_a_log_for_each_replacement_and_its_cursors_lose_nothing()
    {
        var (code, output, error) = await BenchmarkProcess.RunAsync(
            "ageing", "--count", "20", "--sites", "2", "--seconds", "0.3", "--warm-up", "0",
            "--json");

        Assert.True(code == 0, error);
        var figures = BenchmarkProcess.Figures(output)
            .ToDictionary(row => row.GetProperty("figure").GetString()!);
        Assert.Equal(3, Value("logs", "young"));
        Assert.Equal(20, Value("logs", "aged"));
        Assert.Equal(0, Value("cursor_refused", "aged"));
        Assert.Equal(0, Value("cursor_lost", "aged"));
        Assert.True(Value("stored_bytes", "added_per_replacement") > 0);

        // The logs of two sites take less heap than the buffers that the hub may hold at a moment.
        Assert.True(Value("fleet_heap_bytes", "ratio") > 0);
        Assert.All(
            ["publish_wire_bytes", "group_wire_bytes", "connection_wire_bytes", "memory_bytes"],
            figure => Assert.True(Value(figure, "ratio") > 0));
        Assert.All(
            ["idle_wire_bytes_per_second", "catch_up_cpu_ms", "in_turn_catch_up_cpu_ms"],
            figure => Assert.Contains(figure, figures));

        double Value(string figure, string field) => figures[figure].GetProperty(field).GetDouble();
    }

    [Fact]
    public async Task A_large_topic_passes_every_phase_and_leaves_no_data()
    {
        var folder = Directory.CreateTempSubdirectory("gossip-");
        var (code, output, error) = await BenchmarkProcess.RunAsync(
            "large-topic", "--gigabytes", "0.02", "--size", "1024", "--grace", "0",
            "--data", folder.FullName, "--json");

        Assert.True(code == 0, error);
        Assert.Equal(
            "fill restart restart-after-kill fill restart restart-after-kill replace read "
            + "retention refill read-after-retention",
            string.Join(' ', BenchmarkProcess.Figures(output).Select(f => f.GetProperty("phase"))));
        Assert.Empty(folder.GetFileSystemInfos());
        folder.Delete();
    }

    [Theory]
    [InlineData("--gigabytes 1000000", "GB are free")]
    [InlineData("--gigabytes 0", "above 0")]
    [InlineData("--only everything", "has no part 'everything'")]
    public async Task A_large_topic_is_refused_before_it_is_filled(string options, string reason)
    {
        var (code, output, error) =
            await BenchmarkProcess.RunAsync(["large-topic", .. options.Split(' ')]);

        Assert.Equal((1, ""), (code, output));
        Assert.Contains(reason, error, StringComparison.Ordinal);
    }

    /// <summary>At these sizes, the verdict depends on the machine, so it may be either.</summary>
    [Fact]
    public async Task Growth_is_measured_in_the_chosen_dimensions()
    {
        var (code, output, error) = await BenchmarkProcess.RunAsync(
            "growth", "--only", "keys,retained", "--count", "2", "--seconds", "0.1",
            "--repetitions", "0", "--json");

        var figures = BenchmarkProcess.Figures(output);
        var hasAlarm = figures.Any(f => f.GetProperty("grows_too_fast").GetBoolean());
        Assert.True(code == (hasAlarm ? 1 : 0), error);
        Assert.Equal(["keys", "retained"], Distinct("dimension"));
        Assert.Equal(["cpu_ms", "allocated_bytes", "heap_bytes"], Distinct("measure"));
        Assert.Empty(Distinct("step").Except(
            ["create", "use", "list", "snapshot", "idle", "restart", "remove"]));

        IEnumerable<string?> Distinct(string field) =>
            figures.Select(f => f.GetProperty(field).GetString()).Distinct();
    }

    [ShellFact("command -v mosquitto")]
    public Task The_MQTT_listener_is_compared_with_Mosquitto() => A_case_prints_its_figures(
        "mqtt --clients 20 --count 400", "work system deliveries_per_second ratio");

    [ShellFact("command -v mosquitto")]
    public Task The_memory_topic_of_MQTT_is_compared_with_Mosquitto() => A_case_prints_its_figures(
        "mqtt-memory", "system disk_bytes_per_message cpu_ms_per_message p50_ms p99_ms p50_ratio");

    [Fact]
    public Task The_first_minute_of_an_application_is_measured() => A_case_prints_its_figures(
        "first-minute --only topic-actor", "ready_seconds ratio per_second p50_ms p99_ms");

    [ShellFact("command -v nats-server")]
    public Task Requests_are_compared_with_NATS() => A_case_prints_its_figures(
        "request --concurrency 1", "system requests_per_second p50_ms p50_ratio");

    [ShellFact("unshare --net sh -ec 'ip link add lan type bridge; nft add table ip faults'")]
    public async Task Nothing_is_lost_in_a_network_that_loses_splits_and_flaps()
    {
        var (code, output, error) = await BenchmarkProcess.RunAsync(
            "faults", "--nodes", "3", "--seconds", "0.5", "--rate", "60", "--warm-up", "0",
            "--json");

        Assert.True(code == 0, error);
        var faults = BenchmarkProcess.Figures(output)
            .ToDictionary(figures => figures.GetProperty("fault").GetString()!);
        Assert.All(faults.Values, f => Assert.Equal(
            (0, 0), (f.GetProperty("lost").GetInt32(), f.GetProperty("duplicates").GetInt32())));
        Assert.NotEqual(0, faults["halves"].GetProperty("missing_at_heal").GetInt32());
    }
}
