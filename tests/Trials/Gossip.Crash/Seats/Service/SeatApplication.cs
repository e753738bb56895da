using Gossip.Actors;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Gossip.Crash;

/// <summary>
/// A process of the trial. It reads numbered calls from its standard input, and writes answers and
/// events to its output. This folder is also compiled against a release, in
/// tests/Releases/ReleaseService, so it can use only the public API of that release.
/// </summary>
internal sealed class SeatApplication(IServiceProvider services)
{
    /// <summary>The first argument of the process.</summary>
    public const string Verb = "seats-victim";

    private readonly SeatCalls _calls = new(services);

    private IHostApplicationLifetime Lifetime { get; } =
        services.GetRequiredService<IHostApplicationLifetime>();

    public static async Task<int> RunAsync(string[] arguments)
    {
        using var host = SeatHost.Parse(arguments).Build();
        var application = new SeatApplication(host.Services);
        await application.ListenAsync();
        try
        {
            await host.StartAsync();
        }
        catch (Exception e)
        {
            // An unhandled exception could leave a core dump.
            await Console.Error.WriteLineAsync($"The start failed: {e}");
            if (e is GossipException refusal)
            {
                Console.WriteLine($"refused {refusal.Code} {e.Message.ReplaceLineEndings(" ")}");
            }

            return 2;
        }

        await application.ReportAsync();
        await host.WaitForShutdownAsync();
        return Environment.ExitCode;
    }

    /// <summary>Answers calls from now on, so that a starting instance can be probed too.</summary>
    private async Task ListenAsync()
    {
        new Thread(Serve) { IsBackground = true }.Start();
        Lifetime.ApplicationStopping.Register(ReportLostSeat);

        // The first probe would otherwise measure the compilation of its code.
        await _calls.ProbeAsync(SeatProbe.Liveness);
        Console.WriteLine("listening");
    }

    /// <summary>The node sets the exit code when it loses its seat, and stops the host.</summary>
    private static void ReportLostSeat()
    {
        if (Environment.ExitCode != 0)
        {
            Console.WriteLine("seat-lost");
        }
    }

    /// <summary>Announces readiness, and then reports whether seats seem unreachable.</summary>
    private async Task ReportAsync()
    {
        var node = services.GetRequiredService<GossipNode>();
        var health = services.GetRequiredService<HealthCheckService>();
        var (stop, isReady) = (Lifetime.ApplicationStopping, false);
        while (!stop.IsCancellationRequested)
        {
            if (!isReady && await IsReadyAsync(health))
            {
                isReady = true;
                Console.WriteLine($"ready {node.Did}");
            }

            var seats = node.Status().Problems
                .Where(problem => problem.Code == "seat-unreachable")
                .Select(problem => problem.Subject);
            Console.WriteLine($"unreachable {SeatClock.Now.Ticks} {string.Join(',', seats)}");
            await Task.Delay(TimeSpan.FromSeconds(isReady ? 1 : 0.2), TimeProvider.System, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task<bool> IsReadyAsync(HealthCheckService health) =>
        (await health.CheckHealthAsync(check => check.Tags.Contains("ready"))).Status
        != HealthStatus.Unhealthy;

    /// <summary>The end of input stops the application, so that it never outlives the trial.
    /// </summary>
    private void Serve()
    {
        while (Console.ReadLine() is { } line)
        {
            _ = Task.Run(() => AnswerAsync(line.Split(' ')));
        }

        Lifetime.StopApplication();
    }

    private async Task AnswerAsync(string[] call)
    {
        try
        {
            Console.WriteLine($"done {call[0]} {await _calls.ExecuteAsync(call[1..])}");
        }
        catch (Exception e)
        {
            var reason = e is GossipException refusal ? refusal.Code : e.GetType().Name;
            Console.WriteLine($"failed {call[0]} {call[1]}:{reason}");
        }
    }
}
