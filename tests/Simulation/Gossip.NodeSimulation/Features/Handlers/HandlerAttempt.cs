using Gossip.Actors;

namespace Gossip.NodeSimulation;

/// <summary>
/// The model of one attempt, which lives in its service scope. It follows the calls of the
/// middleware and the handler, and decides from them alone which effects are promised.
/// </summary>
internal sealed class HandlerAttempt(HandlersFeature feature, Instance instance)
{
    public const string Failure = "The script fails on purpose.";

    private static readonly Situation Crashed = new("handlers: an attempt crashed its process");
    private static readonly Situation Skipped = new("handlers: the inbox skipped a repeat");
    private static readonly Situation Discarded =
        new("handlers: middleware retried a run that had made changes in the inbox");

    private readonly List<HandlerEffect> _effects = [];
    private readonly List<HandlerEffect> _unsaved = [];
    private bool _hasCommitted;

    public World World => feature.World;

    public Instance Instance => instance;

    public HandlerInput Input { get; private set; } = null!;

    /// <summary>The number of the handler's run, among all for this input.</summary>
    public int Run { get; private set; }

    /// <summary>Surrounds the outermost middleware.</summary>
    public async Task ObserveAsync(string marker, Func<Task> handle)
    {
        Input = feature.Inputs[marker];
        instance.Note($"attempts {Input}");
        if (Input.HasLeftUnsaved && World.Accidents.Kinds == FaultKinds.None)
        {
            feature.Fail("unsaved-retried", $"{Input} is no dead letter, but runs again.");
        }

        try
        {
            await handle();
        }
        catch (GossipException e)
        {
            Input.WasRefused = true;
            instance.CheckCause("handler's call", e);
            throw;
        }

        var hasUnsaved = !Input.HasInbox && _unsaved.Count > 0;
        Input.HasLeftUnsaved |= hasUnsaved;
        Input.HasSucceeded |= !hasUnsaved;
        instance.Note($"returned from {Input}{(hasUnsaved ? " with unsaved changes" : "")}");
        World.Ledger.Count(Skipped, Input.HasInbox && !_hasCommitted);
        if (Input is { HasInbox: true, IsCommitted: false })
        {
            feature.Fail("never-committed", $"The inbox has skipped {Input}.");
        }
    }

    public void BeginRun() => Run = ++Input.Runs;

    /// <summary>Calls the inner middleware again in the same scope, for as long as it fails.
    /// </summary>
    public async Task RetryAsync(Func<Task> next)
    {
        while (true)
        {
            var before = _effects.Count;
            try
            {
                await next();
                return;
            }
            catch (TimeoutException e) when (e.Message == Failure)
            {
                _effects[before..].ForEach(effect => effect.IsOfFailedRun = true);
                World.Ledger.Count(
                    Discarded, Input.HasInbox && _unsaved.RemoveAll(one => one.IsOfFailedRun) > 0);
            }
        }
    }

    /// <summary>Records a change of the context.</summary>
    public void Change(EffectKind kind, string marker, string? key = null) =>
        _unsaved.Add(Add(new(this, kind, marker) { Key = key }));

    /// <summary>Makes a call of <see cref="IGossipPublisher"/>, and records its effects.</summary>
    public async Task CallAsync(EffectKind kind, string[] markers, string? key, Func<Task> call)
    {
        if (Input.HasInbox)
        {
            Array.ForEach(markers, marker => Change(kind, marker, key));
            await call();
            return;
        }

        var effects = Array.ConvertAll(markers, marker =>
            Add(new(this, kind, marker) { Key = key, IsDirect = true, Promise = Promise.Either }));
        await call();
        Array.ForEach(effects, effect => Store(effect, Promise.Present));
    }

    /// <summary>Records the inbox's commit, or a save without the inbox.</summary>
    public void Commit()
    {
        if (Input.IsCommitted)
        {
            feature.Fail("committed-twice", $"The inbox did not recognize {Input}.");
        }

        instance.Note($"committed for {Input}: {string.Join(' ', _unsaved.Select(e => e.Marker))}");
        _unsaved.ForEach(one => Store(one, one.IsOfFailedRun ? Promise.Either : Promise.Present));
        _unsaved.Clear();
        Input.IsCommitted = _hasCommitted = Input.HasInbox;
    }

    /// <summary>Throws, unless this place in the script has already done so.</summary>
    public void FailOnce(string place)
    {
        if (Input.Failed.Add(place))
        {
            throw new TimeoutException(Failure);
        }
    }

    /// <summary>Kills the process, unless this place has already done so. No further code runs.
    /// </summary>
    public Task CrashOnceAsync(string place)
    {
        if (!Input.MayCrash || !Input.Failed.Add(place))
        {
            return Task.CompletedTask;
        }

        instance.Note($"crashes in {Input}");
        World.Ledger.Count(Crashed);
        Fault.Get("kill").Inject(World, Command.Parse($"kill at={instance.Machine} for=1"));
        return new TaskCompletionSource().Task;
    }

    private HandlerEffect Add(HandlerEffect effect)
    {
        _effects.Add(effect);
        feature.Effects.Add(effect);
        if (effect.Key is not null)
        {
            instance.Note($"asks for {effect.Kind} {effect.Key} {effect}");
        }

        ReadClock(effect);
        return effect;
    }

    private void Store(HandlerEffect effect, Promise promise)
    {
        (effect.Promise, effect.StoredAt) = (promise, World.Now);
        ReadClock(effect);
    }

    /// <summary>A handler can run before the start of the host has returned.</summary>
    private void ReadClock(HandlerEffect effect)
    {
        var error = instance.Machine.Hardware.ClockError;
        effect.ClockErrors.AddRange(error, error + (instance.Node?.Clock.Correction ?? default));
    }
}
