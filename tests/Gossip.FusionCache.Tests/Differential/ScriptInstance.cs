using System.Collections.Concurrent;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using ZiggyCreatures.Caching.Fusion;

namespace Gossip.FusionCache.Tests.Differential;

/// <summary>An application that makes the calls of a script.</summary>
internal sealed class ScriptInstance
{
    private const string Nothing = "nothing";
    private const string Prefix = "app:";

    private static readonly FusionCacheEntryOptions BackplaneOnly = new()
    {
        SkipDistributedCacheWrite = true,
        ReThrowBackplaneExceptions = true,
        AllowBackgroundBackplaneOperations = false,
    };

    private readonly IFusionCache _cache;
    private readonly HybridCache _hybrid;
    private readonly bool _hidesLoads;
    private readonly ConcurrentDictionary<string, TaskCompletionSource> _published = [];
    private readonly ConcurrentDictionary<string, TaskCompletionSource> _received = [];

    /// <param name="host">Its cache must have been set up by <see cref="AddCache"/>.</param>
    /// <param name="hidesLoads">Whether computed values are kept from the backplane.</param>
    public ScriptInstance(IHost host, bool hidesLoads)
    {
        (Host, _hidesLoads) = (host, hidesLoads);
        _cache = host.Services.GetRequiredService<IFusionCache>();
        _hybrid = host.Services.GetRequiredService<HybridCache>();
        _cache.Events.Backplane.MessagePublished += (_, e) =>
            SignalOf(_published, e.Message.CacheKey![Prefix.Length..]).TrySetResult();
        _cache.Events.Backplane.MessageReceived += (_, e) =>
            SignalOf(_received, e.Message.CacheKey![Prefix.Length..]).TrySetResult();
    }

    public IHost Host { get; }

    public static IFusionCacheBuilder AddCache(IServiceCollection services, Script script) =>
        services.AddFusionCache().WithoutLogger().WithCacheKeyPrefix(Prefix).AsHybridCache()
            .WithOptions(options =>
            {
                options.BackplaneChannelPrefix = $"seed{script.Seed}";
                options.EnableSyncEventHandlersExecution = true;
                options.EnableBestPracticesAdvisor = false;
                options.DefaultEntryOptions.SetDuration(CacheRig.Keep)
                    .SetFailSafe(script.HasFailSafe, throttleDuration: CacheRig.Keep);
            });

    public Task SendBarrierAsync(string name) => _cache.RemoveAsync(name, BackplaneOnly).AsTask();

    public Task UntilBarrierAsync(string name) => WaitAsync(SignalOf(_received, name));

    /// <summary>Returns the result once FusionCache has passed the call to its backplane.</summary>
    public async Task<string> CallAsync(Call call)
    {
        if (call.Verb == Verb.TryGetThenSet)
        {
            var found = await CallAsync(call with { Verb = Verb.TryGet });
            return found == Nothing ? await CallAsync(call with { Verb = Verb.Set }) : found;
        }

        _published.TryRemove(AnnouncedKeyOf(call), out _);
        var published = SignalOf(_published, AnnouncedKeyOf(call));
        var isChange = call.Verb < Verb.GetOrSet;
        var result = isChange ? await ChangeAsync(call) : await ReadAsync(call);
        if (isChange || (result == ValueOf(call) && !_hidesLoads))
        {
            await WaitAsync(published);
        }

        return result.TrimEnd();
    }

    private static TaskCompletionSource SignalOf(
        ConcurrentDictionary<string, TaskCompletionSource> signals, string key) =>
        signals.GetOrAdd(key, _ => new(TaskCreationOptions.RunContinuationsAsynchronously));

    private static Task WaitAsync(TaskCompletionSource signal) =>
        signal.Task.WaitAsync(TimeSpan.FromMinutes(2), TimeProvider.System);

    private static string KeyOf(Call call) => call.Key switch
    {
        0 => new('k', 10_000),
        1 => "Zoë \"<🍏>\"",
        _ => $"key{call.Key}",
    };

    private static string TagOf(Call call) => $"tag{call.Key % 2}";

    /// <summary>Some values are larger than a message can be.</summary>
    private static string ValueOf(Call call) =>
        $"{call.Value}".PadRight(call.Value % 200 == 0 ? 300_000 : 0);

    private static string AnnouncedKeyOf(Call call) => call.Verb switch
    {
        Verb.RemoveByTag => $"__fc:t:{TagOf(call)}",
        Verb.Clear => "__fc:t:!",
        Verb.ClearWithFailSafe => "__fc:t:*",
        _ => KeyOf(call),
    };

    private static ValueTask Run(Action call)
    {
        call();
        return ValueTask.CompletedTask;
    }

    private FusionCacheEntryOptions OptionsOf(Call call) => _cache.CreateEntryOptions(
        options => options.AllowBackgroundBackplaneOperations = !call.IsAwaited);

    private async Task<string> ChangeAsync(Call call)
    {
        var (key, tag, value, options) = (KeyOf(call), TagOf(call), ValueOf(call), OptionsOf(call));
        var allowsFailSafe = call.Verb == Verb.ClearWithFailSafe;
        await ((call.Verb, call.Api) switch
        {
            (Verb.Set, Api.Hybrid) => _hybrid.SetAsync(key, value, tags: [tag]),
            (Verb.Set, Api.Synchronous) => Run(() => _cache.Set(key, value, options, [tag])),
            (Verb.Set, _) => _cache.SetAsync(key, value, options, [tag]),
            (Verb.Remove, Api.Hybrid) => _hybrid.RemoveAsync(key),
            (Verb.Remove, Api.Synchronous) => Run(() => _cache.Remove(key, options)),
            (Verb.Remove, _) => _cache.RemoveAsync(key, options),
            (Verb.Expire, Api.Synchronous) => Run(() => _cache.Expire(key, options)),
            (Verb.Expire, _) => _cache.ExpireAsync(key, options),
            (Verb.RemoveByTag, Api.Hybrid) => _hybrid.RemoveByTagAsync(tag),
            (Verb.RemoveByTag, Api.Synchronous) => Run(() => _cache.RemoveByTag(tag, options)),
            (Verb.RemoveByTag, _) => _cache.RemoveByTagAsync(tag, options),
            (_, Api.Synchronous) => Run(() => _cache.Clear(allowsFailSafe, options)),
            _ => _cache.ClearAsync(allowsFailSafe, options),
        });
        return "changed";
    }

    private async Task<string> ReadAsync(Call call)
    {
        var key = KeyOf(call);
        string[] tags = [TagOf(call)];
        var options = OptionsOf(call).SetSkipBackplaneNotifications(_hidesLoads);
        try
        {
            return (call.Verb, call.Api) switch
            {
                (Verb.TryGet, Api.Synchronous) => _cache.TryGet<string>(key).GetValueOrDefault(),
                (Verb.TryGet, _) => (await _cache.TryGetAsync<string>(key)).GetValueOrDefault(),
                (Verb.GetOrDefault, Api.Synchronous) => _cache.GetOrDefault<string>(key),
                (Verb.GetOrDefault, _) => await _cache.GetOrDefaultAsync<string>(key),
                (_, Api.Hybrid) when !_hidesLoads => await _hybrid.GetOrCreateAsync(
                    key, _ => ValueTask.FromResult(Compute()), tags: tags),
                (_, Api.Synchronous) =>
                    _cache.GetOrSet<string>(key, (_, _) => Compute(), default, options, tags),
                _ => await _cache.GetOrSetAsync<string>(
                    key, (_, _) => Task.FromResult(Compute()), default, options, tags),
            } ?? Nothing;
        }
        catch (InvalidDataException)
        {
            return "failed";
        }

        string Compute() =>
            call.Verb == Verb.GetOrSet ? ValueOf(call) : throw new InvalidDataException();
    }
}
