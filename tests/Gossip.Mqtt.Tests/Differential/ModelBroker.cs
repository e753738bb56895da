namespace Gossip.Mqtt.Tests.Differential;

/// <summary>A message that the model has accepted.</summary>
/// <param name="Note">The message.</param>
/// <param name="Publisher">The id of its client.</param>
/// <param name="Number">Its place in the order of the script.</param>
/// <param name="Race">The number of its race, or null.</param>
internal sealed record Accepted(Note Note, string Publisher, int Number, int? Race)
{
    /// <summary>Whether it is the retained value that its race has left.</summary>
    public bool HasWon { get; set; }

    /// <summary>Within a race, only each publisher's own order is certain.</summary>
    public bool Precedes(Accepted other) => Number < other.Number
        && (Race is null || Race != other.Race || Publisher == other.Publisher);

    public bool IsOlderValueThan(Accepted other) =>
        Precedes(other) || (other.HasWon && !HasWon && Race == other.Race);
}

/// <summary>
/// The reference: a broker without I/O, which says what each client must and may receive. The
/// clients tell it each packet as they send it.
/// </summary>
internal sealed class ModelBroker(Deviations deviations)
{
    private readonly Dictionary<string, ModelSession> _sessions = [];
    private readonly Dictionary<string, Accepted> _retained = [];
    private readonly List<Accepted> _accepted = [];

    /// <summary>The number of the race that is under way, or null.</summary>
    public int? Race { get; set; }

    public ModelSession this[string client] => _sessions[client];

    public bool Has(Deviations deviation) => deviations.HasFlag(deviation);

    /// <summary>Returns whether the session is present.</summary>
    public bool Connect(string client, Step.Connect connect)
    {
        if (_sessions.GetValueOrDefault(client) is { Connection: { } earlier })
        {
            var isResumed = earlier.IsPersistent && !connect.IsClean;
            End(client, hasWill: !(isResumed && Has(Deviations.NoWillAtTakeover)));
        }

        var isPresent = !connect.IsClean && _sessions.ContainsKey(client);
        if (!isPresent)
        {
            _sessions[client] = new(client, Has(Deviations.CopyForEachSubscription));
        }

        this[client].Connection = connect;
        return isPresent;
    }

    public void End(string client, bool hasWill)
    {
        var connection = this[client].Connection!;

        // The will races with the client's return, so its own session may get it even with QoS 0.
        if (hasWill && connection.Will is { } will)
        {
            Accept(client, will);
        }

        this[client].Disconnect();
        if (!connection.IsPersistent)
        {
            _sessions.Remove(client);
        }
    }

    public void Subscribe(string client, string filter, int qos) =>
        this[client].Subscribe(filter, qos, _retained.Values);

    /// <summary>Handles a PUBLISH, also one that repeats an unfinished QoS 2 message.</summary>
    public void Publish(string client, Note note)
    {
        if (note.Qos < 2 || !Has(Deviations.ForwardsAtRelease))
        {
            Accept(client, note);
        }
    }

    public void Release(string client, Note note) => Accept(client, note);

    /// <summary>Takes the retained value that a node holds after the current race.</summary>
    public void DecideRace(string name, string text)
    {
        var rivals = _accepted.FindAll(message => message.Race == Race);
        var winner = rivals.Find(message => message.Note.Text == text);
        DisagreementException.ThrowUnless(
            winner is not null && !rivals.Exists(winner.Precedes),
            $"The race retained '{text}', which is no publisher's last value.");
        DisagreementException.ThrowUnless(
            rivals.TrueForAll(rival => rival == winner || !rival.HasWon),
            "The nodes retain different values after a race.");
        winner.HasWon = true;
        _retained[name] = winner;
    }

    private void Accept(string client, Note note)
    {
        if (note.IsOversized || _accepted.Exists(earlier => earlier.Note == note))
        {
            return;
        }

        var message = new Accepted(note, client, _accepted.Count, Race);
        _accepted.Add(message);
        if (note is { Retain: true, Text: "" })
        {
            _retained.Remove(note.Name);
        }
        else if (note.Retain)
        {
            _retained[note.Name] = message;
        }

        foreach (var session in _sessions.Values)
        {
            session.Offer(message);
        }
    }
}
