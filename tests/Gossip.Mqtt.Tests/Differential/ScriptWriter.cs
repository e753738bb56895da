namespace Gossip.Mqtt.Tests.Differential;

/// <summary>Generates the script of a seed. Few names make its clients meet often.</summary>
internal sealed class ScriptWriter(int seed)
{
    public const string AllNames = "d/#";

    private const int RandomTurns = 14;

    private static readonly string[] Names = ["d/x", "d/y", "d/y/z"];
    private static readonly string[] Filters = [.. Names, "d/+", "d/y/#", AllNames];

    private readonly Random _random = new(seed);
    private readonly HashSet<string> _cleared = [];
    private readonly List<Step> _steps = [];
    private int _notes;

    public Script Write()
    {
        Actor[] actors = [new("a", Chance(50)), new("b", Chance(50)), new("c", Chance(50))];
        Turn[] turns =
        [
            .. Enumerable.Range(0, RandomTurns).Select(_ => NextTurn(actors)),
            .. actors.Select(Collect),
            .. actors.Select(Discard),
        ];
        return new(seed, [.. actors.Select(actor => (actor.Id, actor.IsVersion5))], turns);
    }

    private bool Chance(int percent) => _random.Next(100) < percent;

    private T OneOf<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    private Turn NextTurn(Actor[] actors)
    {
        var ready = Array.FindAll(actors, actor => actor is { IsConnected: true, Stalls: false });
        if (ready.Length > 1 && Chance(12))
        {
            var model = NextNote();
            return new Turn.Race([.. Enumerable.Range(0, 3 * ready.Length).Select(
                index => (ready[index % ready.Length].Id, model with { Text = NextText() }))]);
        }

        if (Chance(8))
        {
            return new Turn.Burst(Chance(50), [.. Enumerable.Range(0, 6).Select(
                _ => (_random.Next(2), NextNote() with { Qos = OneOf(0, 1), Retain = false }))]);
        }

        var actor = OneOf(actors);
        if (!actor.IsConnected)
        {
            Arrive(actor);
        }

        if (!actor.Stalls)
        {
            Work(actor);
        }

        while ((actor.Stalls && _steps.Count == 0) || Chance(40))
        {
            if (!Depart(actor))
            {
                break;
            }

            Connect(actor);
            Work(actor);
        }

        return EndTurn(actor);
    }

    /// <summary>Resumes the session, so that everything that waits in it is checked.</summary>
    private Turn Collect(Actor actor)
    {
        if (!actor.IsConnected || actor.Stalls)
        {
            _steps.Add(new Step.Connect(_random.Next(2), false, true, null));
        }

        _steps.Add(new Step.Receive());
        return EndTurn(actor);
    }

    /// <summary>Leaves no session behind in the brokers, which the seeds share.</summary>
    private Turn Discard(Actor actor)
    {
        _steps.Add(new Step.Connect(_random.Next(2), true, false, null));
        _steps.Add(new Step.Leave(Ending.Disconnect, Returns: false));
        return EndTurn(actor);
    }

    private Turn.Solo EndTurn(Actor actor)
    {
        var turn = new Turn.Solo(actor.Id, [.. _steps]);
        _steps.Clear();
        return turn;
    }

    private void Arrive(Actor actor)
    {
        if (actor.IsPersistent && Chance(15))
        {
            _steps.Add(new Step.ConnectTwice());
            actor.IsConnected = true;
        }
        else
        {
            Connect(actor);
        }
    }

    private void Connect(Actor actor)
    {
        var isClean = Chance(20);
        var isFresh = isClean || !actor.IsPersistent;
        actor.IsPersistent = actor.IsVersion5 ? Chance(85) : !isClean;
        actor.IsConnected = true;
        var will = Chance(50) ? NextNote() : null;
        _steps.Add(new Step.Connect(_random.Next(2), isClean, actor.IsPersistent, will)
        {
            Early = Chance(20) ? NextNote() with { Qos = 0 } : null,
        });
        if (isFresh && Chance(80))
        {
            Subscribe(actor);
        }
    }

    private void Subscribe(Actor actor)
    {
        actor.Filters.Add(OneOf(Filters));
        _steps.Add(new Step.Subscribe(actor.Filters[^1], OneOf(0, 1, 1, 2, 2)));
    }

    private void Work(Actor actor)
    {
        for (var count = _random.Next(4); count > 0; count--)
        {
            switch (_random.Next(10))
            {
                case 0 or 1:
                    Subscribe(actor);
                    break;
                case 2 when actor.Filters.Count > 0:
                    _steps.Add(new Step.Unsubscribe(OneOf([.. actor.Filters])));
                    break;
                case 3 when OneOf(Names) is var name && _cleared.Add(name):
                    _steps.Add(new Step.Publish(
                        new(name, "", _random.Next(3), Retain: true), Progress.Finished));
                    break;
                case 4:
                    _steps.Add(new Step.Receive());
                    break;
                case 5:
                    _steps.Add(new Step.Publish(NextOversized(actor), Progress.Finished));
                    break;
                default:
                    _steps.Add(new Step.Publish(NextNote(), Progress.Finished));
                    break;
            }
        }

        if (Chance(20))
        {
            actor.Stalls = true;
            _steps.Add(new Step.Withhold(OneOf(Withheld.PubComp, Withheld.Everything)));
        }
    }

    /// <summary>Returns whether the client connects again at once.</summary>
    private bool Depart(Actor actor)
    {
        if (Chance(50))
        {
            SendLastPackets();
        }

        actor.IsConnected = actor.Stalls = false;
        if (Chance(20))
        {
            // The next connection takes this one over.
            return true;
        }

        var returns = Chance(55);
        var ending = OneOf(Enum.GetValues<Ending>());
        ending = ending == Ending.DisconnectWithWill && !actor.IsVersion5 ? Ending.Close : ending;
        _steps.Add(new Step.Leave(ending, returns));
        return returns;
    }

    /// <summary>In this order, the client sends its PUBRELs in the order that MQTT asks for.
    /// </summary>
    private void SendLastPackets()
    {
        foreach (var until in new[] { Progress.Released, Progress.Recorded })
        {
            if (Chance(30))
            {
                _steps.Add(new Step.Publish(NextNote() with { Qos = 2 }, until));
            }
        }

        for (var count = _random.Next(3); count > 0; count--)
        {
            _steps.Add(new Step.Publish(NextNote(), Progress.Sent));
        }
    }

    private Note NextNote() => new(OneOf(Names), NextText(), _random.Next(3), Chance(40));

    /// <summary>
    /// The largest one exceeds what the listener buffers. With QoS 0, it could still be in the
    /// client's own buffer when a reset discards that. With a higher one, a client of version 3.1.1
    /// would wait for an answer that only Mosquitto sends.
    /// </summary>
    private Note NextOversized(Actor actor)
    {
        var note = NextNote() with { Bytes = Note.PayloadBytesMax + 1 };
        var large = note.Qos == 0 ? note : note with { Bytes = OneOf(note.Bytes, 30_000, 400_000) };
        return actor.IsVersion5 ? large : note with { Qos = 0 };
    }

    private string NextText() => $"m{++_notes}";

    private sealed record Actor(string Id, bool IsVersion5)
    {
        public List<string> Filters { get; } = [];

        public bool IsConnected { get; set; }

        public bool IsPersistent { get; set; }

        public bool Stalls { get; set; }
    }
}
