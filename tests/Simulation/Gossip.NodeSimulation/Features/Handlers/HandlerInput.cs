namespace Gossip.NodeSimulation;

/// <summary>A message for one of the groups, with its script and what has become of it.</summary>
internal sealed class HandlerInput
{
    /// <summary>A crash is a fault, so the story waits for it, but only for this long.</summary>
    private static readonly TimeSpan CrashTime = TimeSpan.FromSeconds(15);

    private static readonly string[] Settings =
        ["at", "n", "inbox", "delay", "vary", "before", "after"];

    private readonly Accident? _crashes;

    public HandlerInput(World world, Command step)
    {
        Step = step;
        Marker = Markers.Of(HandlersFeature.FeatureName, Number);
        Dice = new(world.Story.Seed, Marker);
        if (step.Arguments.Any(word => word.Contains("crash", StringComparison.Ordinal)))
        {
            _crashes = world.Accidents.BeginHarmless(FaultKinds.Kill, []);
            world.Loop.Schedule(CrashTime, _crashes.End);
        }
    }

    public Command Step { get; }

    public string Marker { get; }

    public Dice Dice { get; }

    public int Number => Step.Number("n");

    public bool HasInbox => Step.Has("inbox");

    public string Group => HasInbox ? HandlersFeature.WithInbox : HandlersFeature.WithoutInbox;

    /// <summary>What the handler does, in order.</summary>
    public IEnumerable<(string Verb, string Value)> Script =>
        Words.Where(word => !Settings.Contains(word.Verb));

    public bool MayCrash => _crashes is { Until: null };

    public bool IsAcknowledged { get; set; }

    /// <summary>How often the handler has begun, in all attempts.</summary>
    public int Runs { get; set; }

    /// <summary>The places in the script that have failed, which each does once.</summary>
    public HashSet<string> Failed { get; } = [];

    /// <summary>Whether the node has failed a call of the handler.</summary>
    public bool WasRefused { get; set; }

    /// <summary>Whether the inbox has committed an attempt.</summary>
    public bool IsCommitted { get; set; }

    /// <summary>Whether the outermost middleware has returned, and had nothing unsaved.</summary>
    public bool HasSucceeded { get; set; }

    /// <summary>Whether it has returned without the inbox, and with unsaved changes.</summary>
    public bool HasLeftUnsaved { get; set; }

    private IEnumerable<(string Verb, string Value)> Words =>
        from argument in Step.Arguments
        let parts = argument.Split('=')
        select (parts[0], parts.ElementAtOrDefault(1) ?? "");

    /// <summary>Returns what the middleware at a place on one side of the inbox does.</summary>
    public string? FindMiddleware(string side, int place) =>
        Words.Where(word => word.Verb == side).Select(word => word.Value).ElementAtOrDefault(place);

    /// <summary>Returns the marker of an output or a row.</summary>
    public string Mark(string part) => $"{Marker[..^1]}-{part}~";

    /// <summary>Returns a marker that no other attempt has, as with a new <see cref="Guid"/>.
    /// </summary>
    public string MarkAnew(string part) => Mark($"{part}-{Dice.NextInt64():x}");

    public override string ToString() => Marker;
}
