using System.Globalization;
using System.Text.Json;
using Gossip.Actors;
using Gossip.EntityFrameworkCore;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using ZiggyCreatures.Caching.Fusion;

namespace Gossip.Crash;

/// <summary>Executes the calls that the trial sends to an instance.</summary>
internal sealed class SeatCalls(IServiceProvider services)
{
    private static readonly GossipRequestOptions Patient = new()
    {
        Timeout = TimeSpan.FromSeconds(15),
        ResponderWait = TimeSpan.FromSeconds(15),
    };

    private GossipNode Node => services.GetRequiredService<GossipNode>();

    private IGossipPublisher Publisher => services.GetRequiredService<IGossipPublisher>();

    private IFusionCache Cache => services.GetRequiredService<IFusionCache>();

    private ILatestValues<SeatMessage> Values =>
        services.GetRequiredService<ILatestValues<SeatMessage>>();

    public async Task<string> ExecuteAsync(string[] call)
    {
        switch (call)
        {
            case ["publish", var topic, var number]:
                return (await Publisher.PublishAsync(topic, ToMessage(number))).Id;
#if !LAST_RELEASE
            case ["erase", var message]:
                await Node.EraseAsync(message);
                return "";
#endif
            case ["publish", var topic, var number, var key]:
                await Publisher.PublishAsync(
                    topic, ToMessage(number), new PublishOptions { PartitionKey = key });
                return "";
            case ["delay", var topic, var number, var milliseconds]:
                var delay = TimeSpan.FromMilliseconds(Parse(milliseconds));
                await Publisher.PublishAsync(
                    topic, ToMessage(number),
                    new PublishOptions { Delay = delay, DelayKey = number });
                return "";
            case ["cancel", var topic, var number]:
                await Publisher.CancelDelayedAsync(topic, number);
                return "";
            case ["save", var topic, var number]:
                await SaveAsync(topic, ToMessage(number));
                return "";
            case ["script", var topic, var json]:
                await Publisher.PublishAsync(topic, JsonSerializer.Deserialize<SeatScript>(json)!);
                return "";
            case ["put", var key, var number]:
                await Values.PutAsync(key, ToMessage(number));
                return "";
            case ["values"]:
                return await ListValuesAsync();
            case ["request", var number]:
                var reply = await services.GetRequiredService<IGossipRequester>()
                    .RequestAsync<SeatMessage, SeatMessage>(
                        SeatLayout.Quotes, ToMessage(number), Patient);
                return $"{reply.Number}";
            case ["broadcast", var number]:
                await services.GetRequiredService<IHubContext<SeatHost.NewsHub>>()
                    .Clients.All.SendAsync("Hear", Parse(number));
                return "";
            case ["cache", var key]:
                await Cache.GetOrSetAsync(key, "old", options => options
                    .SetSkipBackplaneNotifications(true));
                return "";
            case ["evict", var key]:
                await Cache.RemoveAsync(key);
                return "";
            case ["cached", var key]:
                return (await Cache.TryGetAsync<string>(key)).HasValue ? "yes" : "no";
            case ["probe", var probe]:
                return await ProbeAsync(Enum.Parse<SeatProbe>(probe)) ? "passed" : "failed";
            case ["peers"]:
                return $"{Node.Peers().Length}";
            case ["lag", var topic, var group]:
                return $"{(await Node.Groups.FindAsync(topic, group))?.Lag}";
            case ["problems"]:
                var status = Node.Status();
                return string.Join(
                    ' ', status.Problems.Select(problem => problem.Code)
                        .Concat(status.NotReady.Any() ? ["not-ready"] : []));
            default:
                throw new ArgumentException("The call is unknown.", nameof(call));
        }
    }

    public async Task<bool> ProbeAsync(SeatProbe probe)
    {
        var report = await services.GetRequiredService<HealthCheckService>()
            .CheckHealthAsync(_ => probe == SeatProbe.Readiness);
        foreach (var (name, entry) in report.Entries)
        {
            if (entry.Exception is { } thrown)
            {
                await Console.Error.WriteLineAsync($"Unhandled exception in {name}. {thrown}");
            }
        }

        return report.Status != HealthStatus.Unhealthy;
    }

    private static long Parse(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    private static SeatMessage ToMessage(string number) => new(Parse(number));

    private async Task SaveAsync(string topic, SeatMessage message)
    {
        await using var scope = services.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<SeatContext>();
        db.Add(new SeatContext.Row { Number = message.Number });
        db.Publish(topic, message);
        await db.SaveChangesAsync();
    }

    private async Task<string> ListValuesAsync()
    {
        List<LatestValue<SeatMessage>> all = [];
        while (await Values.ListAsync(after: all.LastOrDefault()?.Key) is { Count: > 0 } page)
        {
            all.AddRange(page);
        }

        return string.Join(' ', all.Select(value => $"{value.Key}={value.Value.Number}"));
    }
}
