using Microsoft.Extensions.Caching.StackExchangeRedis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using ZiggyCreatures.Caching.Fusion;

namespace Gossip.FusionCache.Tests.Differential;

/// <summary>
/// Runs a script with one kind of backplane. All instances apply the notifications of a step before
/// the next one begins, so the results do not depend on timing.
/// </summary>
internal abstract class ScriptRun(Script script, string redis)
{
    private static int _runs;

    private readonly int _number = Interlocked.Increment(ref _runs);
    private readonly Dictionary<int, ScriptInstance> _running = [];
    private readonly List<IHost> _hosts = [];
    private int _barriers;

    protected Script Script => script;

    protected string Redis => redis;

    protected IEnumerable<int> Running => _running.Keys;

    /// <summary>Whether the application must keep computed values from the backplane.</summary>
    protected virtual bool HidesLoads => false;

    /// <summary>Returns a line for each step, up to the first one that fails.</summary>
    public async Task<List<string>> RunAsync()
    {
        List<string> trace = [];
        try
        {
            foreach (var step in script.Steps)
            {
                trace.Add($"{step} => {string.Join(' ', await ExecuteAsync(step))}");
            }
        }
        catch (TimeoutException e)
        {
            trace.Add($"{script.Steps[trace.Count]} hangs in {GetType().Name}: {e}");
        }
        finally
        {
            await Task.WhenAll(_hosts.Select(host => EndAsync(host, Ending.Disposed)));
        }

        return trace;
    }

    protected abstract void AddBackplane(int instance, IFusionCacheBuilder cache);

    /// <summary>Waits for the notifications that a barrier can overtake.</summary>
    protected virtual Task SettleAsync() => Task.CompletedTask;

    private static async Task EndAsync(IHost host, Ending ending)
    {
        if (ending == Ending.Stopped)
        {
            await host.StopAsync();
        }

        await ((IAsyncDisposable)host).DisposeAsync();
    }

    private Task<string[]> ExecuteAsync(Step step) => step switch
    {
        Start start => StartAsync(start),
        Stop stop => StopAsync(stop),
        Job job => RunJobAsync(job),
        _ => CallAsync((Calls)step),
    };

    private async Task<string[]> CallAsync(Calls calls)
    {
        var instance = _running[calls.Instance];
        var results = await Task.WhenAll(calls.All.Select(instance.CallAsync));
        await DeliverAsync(instance);
        return results;
    }

    private async Task<string[]> StartAsync(Start start)
    {
        var instance = Build(start.Instance);
        var results = await Task.WhenAll(start.WarmUp.Select(instance.CallAsync));
        if (start.Meanwhile is not null)
        {
            await CallAsync(start.Meanwhile);
        }

        await instance.Host.StartAsync();
        _running[start.Instance] = instance;
        foreach (var each in _running.Values.Prepend(instance))
        {
            await DeliverAsync(each);
        }

        return results;
    }

    private async Task<string[]> StopAsync(Stop stop)
    {
        _running.Remove(stop.Instance, out var instance);
        await EndAsync(instance!.Host, stop.Ending);
        return [];
    }

    private async Task<string[]> RunJobAsync(Job job)
    {
        var instance = Build(job.Instance);
        if (job.Ending != Ending.NeverStarted)
        {
            await instance.Host.StartAsync();
        }

        var result = await instance.CallAsync(job.Change);
        await DeliverAsync(instance, job.Ending);
        return [result];
    }

    /// <summary>With an ending, the sender does not stay until the others have its changes.
    /// </summary>
    private async Task DeliverAsync(ScriptInstance sender, Ending? ending = null)
    {
        var barrier = $"barrier{_barriers++}";
        await sender.SendBarrierAsync(barrier);
        if (ending is not null)
        {
            await EndAsync(sender.Host, ending.Value);
        }

        var others = _running.Values.Where(each => each != sender);
        await Task.WhenAll(others.Select(each => each.UntilBarrierAsync(barrier)));
        await SettleAsync();
    }

    private ScriptInstance Build(int instance)
    {
        var builder = LoopbackHosts.CreateBuilder();
        var cache = ScriptInstance.AddCache(builder.Services, script);
        AddBackplane(instance, cache);
        if (script.IsShared)
        {
            builder.Services.AddSingleton(_ => new RedisCache(new RedisCacheOptions
            {
                Configuration = redis,
                InstanceName = $"run{_number}:",
            }));
            cache.WithSystemTextJsonSerializer()
                .WithDistributedCache(services => services.GetRequiredService<RedisCache>());
        }

        _hosts.Add(builder.Build());
        return new(_hosts[^1], HidesLoads);
    }
}
