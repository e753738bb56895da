using System.Text.RegularExpressions;
using Gossip.Actors;
using Gossip.Actors.Api.Options;
using Microsoft.Extensions.Configuration;

namespace Gossip.Tests.Lifecycle;

[Row("G52")]
public sealed partial class StopPlanTests
{
    private const string Limit =
        @"(?:\.StopTimeout|[Pp]lan\.(?:Total|Handlers|Workers|Flush|Evacuation|Deadline))\b";

    private static IEnumerable<string> Sources =>
        SourceTree.CSharp.Where(file => file.StartsWith("src/", StringComparison.Ordinal));

    [Theory]
    [InlineData(null, null, 10, 2.5, 10)]
    [InlineData(60, null, 240, 60, 60)]
    [InlineData(1, null, 10, 1, 10)]
    [InlineData(60, 10, 10, 2.5, 60)]
    [InlineData(5, 240, 240, 5, 10)]
    [InlineData(null, 240, 240, 60, 10)]
    [InlineData(3600, null, 3600, 900, 3600)]
    public void The_other_limits_follow_the_time_for_handlers_unless_they_are_set(
        int? setting, int? stopTimeout, double total, double handlers, double leave)
    {
        var times = stopTimeout is { } chosen
            ? new GossipTimeoutOptions { StopTimeout = TimeSpan.FromSeconds(chosen) }
            : new();
        times = times with { HandlerStopTimeout = setting * TimeSpan.FromSeconds(1) };

        Assert.Equal(total, times.StopTimeout.TotalSeconds);
        Assert.Equal(handlers, times.StopPlan.Handlers.TotalSeconds);
        Assert.Equal(handlers, times.StopPlan.TopicActorHandlers.TotalSeconds);
        Assert.Equal(leave, times.StopPlan.LeaveTime(StopPlan.Default).TotalSeconds);
        Assert.Empty(new GossipOptions { Times = times, AllowInMemory = true }.Refusals());
    }

    [Theory]
    [Row("G55")]
    [InlineData(30, null, null, 15, 15)]
    [InlineData(90, null, null, 45, 45)]
    [InlineData(12, null, null, 6, 10)]
    [InlineData(2, null, null, 2.5, 10)]
    [InlineData(86_400, null, null, 900, 900)]
    [InlineData(30, 1, null, 1, 10)]
    [InlineData(30, null, 12, 3, 10)]
    public void Handlers_get_half_of_the_time_of_a_host_unless_a_time_is_set(
        int host, int? setting, int? stopTimeout, double handlers, double leave)
    {
        var times = stopTimeout is { } chosen
            ? new GossipTimeoutOptions { StopTimeout = TimeSpan.FromSeconds(chosen) }
            : new() { HandlerStopTimeout = setting * TimeSpan.FromSeconds(1) };

        var plan = times.StopPlanIn(TimeSpan.FromSeconds(host));

        Assert.Equal(handlers, plan.Handlers.TotalSeconds);
        Assert.Equal(handlers, plan.TopicActorHandlers.TotalSeconds);
        Assert.Equal(leave, plan.LeaveTime(StopPlan.Default).TotalSeconds);
        Assert.Equal(7, plan.LeaveTime(TimeSpan.FromSeconds(7)).TotalSeconds);
        Assert.Equal(times.StopPlan.Evacuation, plan.Evacuation);
    }

    [Fact]
    [Row("G55")]
    public void The_time_of_a_host_is_given_only_once()
    {
        var plan = new StopPlan(StopPlan.Default).Within(TimeSpan.FromSeconds(30));

        var later = plan.AfterHost(TimeSpan.FromSeconds(5)).After(TimeSpan.FromSeconds(4));

        Assert.Equal((6, 6.5), (later.Handlers.TotalSeconds, later.Evacuation.TotalSeconds));
        Assert.Equal(new(StopPlan.Default), plan.AfterHost(TimeSpan.FromSeconds(20)));
    }

    [Fact]
    public void A_chosen_time_is_shortened_neither_by_a_slow_flush_nor_by_bound_defaults()
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(
            [new("Times:HandlerStopTimeout", "00:01:00"), new("Group:Concurrency", "2")]).Build();
        var group = configuration.GetSection("Group").Get<ConsumerGroupOptions>()!;

        var plan = configuration.Get<GossipOptions>()!.Times.StopPlan.After(TimeSpan.FromHours(1));

        Assert.Equal(240, plan.Total.TotalSeconds);
        Assert.Equal(60, plan.TopicActorHandlers.TotalSeconds);
        Assert.Equal(60, plan.LeaveTime(group.LeaveTimeout).TotalSeconds);
        Assert.Equal(15, plan.LeaveTime(TimeSpan.FromSeconds(15)).TotalSeconds);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(10_000)]
    [InlineData(3_600_000)]
    public void However_late_a_stop_is_each_stage_after_the_flush_keeps_time(int milliseconds)
    {
        var total = TimeSpan.FromMilliseconds(milliseconds);
        var plan = new StopPlan(total).After(total).After(total);

        Assert.Equal(TimeSpan.Zero, plan.Flush);
        Assert.True(plan.Flush < plan.TopicActors);
        Assert.True(plan.TopicActors < plan.Evacuation && plan.Evacuation < plan.Deadline);
    }

    [Fact]
    public void Only_the_plan_divides_the_time_of_a_stop()
    {
        Assert.Matches(Arithmetic(), "WaitAsync(options.Times.StopTimeout / 4)");
        Assert.Matches(Arithmetic(), "WaitAsync(2 * stop.Plan.Handlers)");
        Assert.DoesNotContain(Sources, file => Arithmetic().IsMatch(SourceTree.Read(file)));

        // A class that reads the setting could pass it on under another name.
        Assert.Empty(NamesOfFilesWith(new("Times\\.StopTimeout")));
    }

    [Fact]
    public void One_class_follows_the_life_cycle_of_a_host() =>
        Assert.Equal(["HostBridge.cs"], NamesOfFilesWith(new("IHostedLifecycleService")));

    private static IEnumerable<string?> NamesOfFilesWith(Regex text) => Sources
        .Where(file => text.IsMatch(SourceTree.Read(file)))
        .Select(Path.GetFileName).Order(StringComparer.Ordinal);

    [GeneratedRegex($@"{Limit} [*/] | [*/] [\w.]*{Limit}")]
    private static partial Regex Arithmetic();
}
