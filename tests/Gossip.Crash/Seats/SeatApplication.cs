using System.Globalization;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using GenericHost = Microsoft.Extensions.Hosting.Host;

namespace Gossip.Crash;

/// <summary>
/// A process of a <see cref="SeatRun"/>: a hosted application that uses only the public API. It
/// reads numbered calls from its standard input, and writes answers and events to its output.
/// </summary>
internal sealed class SeatApplication(
    GossipNode node, IGossipPublisher publisher, ILatestValues<SeatMessage> values)
{
    /// <summary>The first argument of the process.</summary>
    public const string Verb = "seats-victim";

    private const string Topic = "orders";
    private const string Group = "invoicing";

    public static async Task<int> RunAsync(string directory, string database)
    {
        using var host = Build(directory, database);
        var lifetime = host.Services.GetRequiredService<IHostApplicationLifetime>();
        await host.StartAsync();
        var application = ActivatorUtilities.CreateInstance<SeatApplication>(host.Services);
        new Thread(() => application.Serve(lifetime)) { IsBackground = true }.Start();
        await application.AnnounceReadinessAsync(
            host.Services.GetRequiredService<HealthCheckService>(), lifetime.ApplicationStopping);
        await host.WaitForShutdownAsync();

        // The node sets it when it loses its seat.
        return Environment.ExitCode;
    }

    private static IHost Build(string directory, string database)
    {
        var builder =
            GenericHost.CreateEmptyApplicationBuilder(new() { ContentRootPath = directory });
        builder.Logging
            .AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace)
            .AddJsonConsole(json => json.TimestampFormat = "HH:mm:ss.fff")
            .AddFilter("Microsoft.Extensions.Diagnostics.HealthChecks", LogLevel.None);
        builder.Services
            .AddGossip(new GossipOptions
            {
                SharedDatabase = database,
                DataDirectory = directory,
                Listen = "127.0.0.1:0",
            })
            .AddMessage<SeatMessage>("numbered")
            .AddLatest<SeatMessage>("prices")
            .WithConsumerGroup<SeatHandler, SeatMessage>(Topic, Group);
        return builder.Build();
    }

    private static long Parse(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    private async Task AnnounceReadinessAsync(HealthCheckService health, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            var report = await health.CheckHealthAsync(
                check => check.Tags.Contains("ready"), CancellationToken.None);
            if (report.Status != HealthStatus.Unhealthy)
            {
                Console.WriteLine($"ready {node.Did}");
                return;
            }

            await Task.Delay(
                TimeSpan.FromMilliseconds(50), TimeProvider.System, CancellationToken.None);
        }
    }

    /// <summary>The end of input stops the application, so that it never outlives the trial.
    /// </summary>
    private void Serve(IHostApplicationLifetime lifetime)
    {
        while (Console.ReadLine() is { } line)
        {
            _ = Task.Run(() => AnswerAsync(line.Split(' ')));
        }

        lifetime.StopApplication();
    }

    private async Task AnswerAsync(string[] call)
    {
        try
        {
            var answer = await ExecuteAsync(call[1..]);
            Console.WriteLine($"done {call[0]} {answer.ReplaceLineEndings(" ")}");
        }
        catch (Exception e)
        {
            var reason = e is GossipException refusal ? refusal.Code : e.GetType().Name;
            Console.WriteLine($"failed {call[0]} {reason}");
        }
    }

    private async Task<string> ExecuteAsync(string[] call)
    {
        switch (call)
        {
            case ["publish", var number]:
                await publisher.PublishAsync(Topic, new SeatMessage(Parse(number)));
                return "";
            case ["delay", var number, var milliseconds]:
                var delay = TimeSpan.FromMilliseconds(Parse(milliseconds));
                await publisher.PublishAsync(
                    Topic, new SeatMessage(Parse(number)),
                    new PublishOptions { Delay = delay, DelayKey = number });
                return "";
            case ["cancel", var number]:
                await publisher.CancelDelayedAsync(Topic, number);
                return "";
            case ["put", var key, var number]:
                await values.PutAsync(key, new(Parse(number)));
                return "";
            case ["values"]:
                return await ListValuesAsync();
            case ["peers"]:
                return $"{node.Peers().Length}";
            case ["lag"]:
                return $"{(await node.Groups.FindAsync(Topic, Group))?.Lag}";
            case ["problems"]:
                var status = node.Status();
                return string.Join(
                    ' ', status.Problems.Select(p => $"{p.Code}: {p.Message}")
                        .Concat(status.NotReady));
            default:
                throw new ArgumentException("The call is unknown.", nameof(call));
        }
    }

    private async Task<string> ListValuesAsync()
    {
        List<LatestValue<SeatMessage>> all = [];
        while (await values.ListAsync(after: all.LastOrDefault()?.Key) is { Count: > 0 } page)
        {
            all.AddRange(page);
        }

        return string.Join(' ', all.Select(value => $"{value.Key}={value.Value.Number}"));
    }
}

/// <summary>A message or a latest value of a <see cref="SeatRun"/>.</summary>
internal sealed record SeatMessage(long Number);
