using MQTTnet;

namespace Gossip.Mqtt.Tests.Differential;

/// <summary>
/// The messages that one session must or may still receive, each at most once. Retransmissions do
/// not reach it, because <see cref="IncomingExchanges"/> checks them.
/// </summary>
internal sealed class ModelSession(string client, bool getsCopyForEachSubscription)
{
    private readonly Dictionary<string, int> _subscriptions = [];
    private readonly List<Delivery> _expected = [];
    private readonly List<(Accepted Value, int Level)> _offeredValues = [];
    private readonly List<Accepted> _values = [];

    /// <summary>Null while the client is away.</summary>
    public Step.Connect? Connection { get; set; }

    /// <summary>The required messages, and values after which the client got older ones.</summary>
    public IEnumerable<string> Due =>
        _expected.Where(d => d.IsRequired).Select(d => $"{d.Message.Note}").Concat(
            from value in _values
            let last = LastValueOf(value.Note.Name)
            where last.IsOlderValueThan(value)
            select $"{value.Note}, because the older {last.Note} followed it");

    public bool IsSubscribedTo(string filter) => _subscriptions.ContainsKey(filter);

    public void Subscribe(string filter, int qos, IEnumerable<Accepted> retained)
    {
        _subscriptions[filter] = qos;
        foreach (var waiting in _expected.Where(d => Matches(filter, d.Message)))
        {
            // MQTT does not say whether a changed subscription applies to waiting messages.
            waiting.Levels.Add(Math.Min(qos, waiting.Message.Note.Qos));
            waiting.Levels.Add(LevelOf(waiting.Message));
            waiting.IsRequired &= waiting.RetainedFor != filter;
        }

        _expected.AddRange(
            from message in retained
            where Matches(filter, message)
            select new Delivery(message, [Math.Min(qos, message.Note.Qos)], filter));
    }

    /// <summary>A broker may drop or deliver what waits for the subscription (3.10.4).</summary>
    public void Unsubscribe(string filter)
    {
        if (!_subscriptions.Remove(filter))
        {
            return;
        }

        foreach (var waiting in _expected.Where(d => Matches(filter, d.Message)))
        {
            var isStillWanted = waiting.RetainedFor is { } source
                ? source != filter
                : LevelsOf(waiting.Message).Any();
            waiting.IsRequired &= isStillWanted;
            waiting.Levels.Add(LevelOf(waiting.Message));
        }
    }

    /// <summary>What is under way with QoS 0 can be lost with the connection.</summary>
    public void Disconnect()
    {
        Connection = null;
        _expected.ForEach(waiting => waiting.IsRequired &= !waiting.Levels.Contains(0));
    }

    public void Offer(Accepted message)
    {
        if (message.Note.Retain)
        {
            _offeredValues.Add((message, LevelOf(message)));
            ReplaceUnsentValue(message);
        }

        var levels = LevelsOf(message).OrderDescending().Where(q => q > 0 || Connection != null);
        _expected.AddRange(levels.Take(getsCopyForEachSubscription ? int.MaxValue : 1)
            .Select(level => new Delivery(message, [level], null)));
    }

    public void Receive(Note note)
    {
        var delivery = _expected.Where(d => d.Permits(note))
            .OrderBy(d => d.Levels[0] != note.Qos).ThenBy(d => !d.IsRequired).FirstOrDefault();
        if (delivery is null)
        {
            ReceiveCorrection(note);
            return;
        }

        _expected.Remove(delivery);
        if (delivery.Message.Note.Retain)
        {
            _values.Add(delivery.Message);
        }

        if (delivery.RetainedFor is null)
        {
            var skipped = _expected.FindAll(
                d => d.RetainedFor is null && d.Message.Precedes(delivery.Message));
            var missing = skipped.Find(d => d.IsRequired)?.Message.Note;
            DisagreementException.ThrowUnless(
                missing is null,
                $"A message is lost or late: {client} got {note} before {missing}.");
            _expected.RemoveAll(skipped.Contains);
        }
    }

    private static bool Matches(string filter, Accepted message) =>
        MqttTopicFilterComparer.Compare(message.Note.Name, filter)
        == MqttTopicFilterCompareResult.IsMatch;

    private IEnumerable<int> LevelsOf(Accepted message) =>
        from subscription in _subscriptions
        where Matches(subscription.Key, message)
        select Math.Min(subscription.Value, message.Note.Qos);

    /// <summary>Returns -1 if no subscription matches.</summary>
    private int LevelOf(Accepted message) => LevelsOf(message).DefaultIfEmpty(-1).Max();

    /// <summary>A broker may read a retained value as late as when it sends it.</summary>
    private void ReplaceUnsentValue(Accepted message)
    {
        var unsent = _expected.FindAll(
            d => d.RetainedFor is not null && d.Message.Note.Name == message.Note.Name);
        unsent.ForEach(waiting => waiting.IsRequired = false);
        _expected.AddRange(
            from filter in unsent.Select(waiting => waiting.RetainedFor!).Distinct()
            where message.Note.Text != "" && IsSubscribedTo(filter)
            let level = Math.Min(_subscriptions[filter], message.Note.Qos)
            select new Delivery(message, [level], filter) { IsRequired = false });
    }

    private Accepted? LastValueOf(string name) => _values.FindLast(v => v.Note.Name == name);

    /// <summary>
    /// A value may follow an older one out of turn in two cases. Two nodes see the values of a race
    /// in different orders, so one must repeat a value, though not as a second QoS 2 delivery. And
    /// a broker may keep a QoS 0 message for an absent client (4.1).
    /// </summary>
    private void ReceiveCorrection(Note note)
    {
        var (value, level) = _offeredValues.Find(
            pair => pair.Value.Note.Name == note.Name && pair.Value.Note.Text == note.Text);
        var isPermitted = value is not null && LastValueOf(note.Name) is { } last && last != value
            && !value.IsOlderValueThan(last) && note.Qos <= Math.Max(level, LevelOf(value))
            && (_values.Contains(value)
                ? value.Race is not null && value.Race == last.Race && (note.Qos < 2 || note.Retain)
                : value.Note.Qos == 0);
        DisagreementException.ThrowUnless(
            isPermitted, $"A message is unexpected or repeated: {client} got {note}.");
        _values.Add(value!);
    }

    /// <param name="message">The message.</param>
    /// <param name="levels">The permitted QoS levels, beginning with the original one.</param>
    /// <param name="retainedFor">The filter for which it is a retained value, or null.</param>
    private sealed class Delivery(Accepted message, List<int> levels, string? retainedFor)
    {
        public Accepted Message => message;

        public List<int> Levels => levels;

        public string? RetainedFor => retainedFor;

        public bool IsRequired { get; set; } = true;

        public bool Permits(Note note) => levels.Contains(note.Qos)
            && note == message.Note with { Qos = note.Qos, Retain = retainedFor is not null };
    }
}
