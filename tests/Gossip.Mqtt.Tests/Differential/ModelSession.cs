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
            waiting.Filters.Remove(filter);
            waiting.IsRequired &= waiting.Filters.Count > 0;
            waiting.Levels.Add(LevelOf(waiting.Message));
        }
    }

    /// <summary>What is under way with QoS 0 can be lost with the connection.</summary>
    public void Disconnect()
    {
        Connection = null;
        foreach (var waiting in _expected)
        {
            waiting.Filters.RemoveAll(filter => _subscriptions[filter] == 0);
            waiting.IsRequired &= !waiting.Levels.Contains(0);
        }
    }

    public void Offer(Accepted message)
    {
        if (message.Note.Retain)
        {
            _offeredValues.Add((message, LevelOf(message)));
            ReplaceUnsentValue(message);
        }

        var copies =
            from subscription in _subscriptions
            let level = Math.Min(subscription.Value, message.Note.Qos)
            where Matches(subscription.Key, message) && (level > 0 || Connection is not null)
            group (subscription.Key, level) by getsCopyForEachSubscription ? subscription.Key : "";
        _expected.AddRange(copies.Select(copy => new Delivery(message, [copy.Max(s => s.level)])
        {
            Filters = [.. copy.Select(subscription => subscription.Key)],
        }));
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
            PassEarlierMessages(delivery.Message, note);
        }
    }

    private static bool Matches(string filter, Accepted message) =>
        MqttTopicFilterComparer.Compare(message.Note.Name, filter)
        == MqttTopicFilterCompareResult.IsMatch;

    /// <summary>Returns -1 if no subscription matches.</summary>
    private int LevelOf(Accepted message) => _subscriptions
        .Where(subscription => Matches(subscription.Key, message))
        .Select(subscription => Math.Min(subscription.Value, message.Note.Qos))
        .DefaultIfEmpty(-1).Max();

    /// <summary>Once a message has arrived, none from before it may still be due or follow.
    /// </summary>
    private void PassEarlierMessages(Accepted message, Note received)
    {
        var earlier = _expected.FindAll(d => d.RetainedFor is null && d.Message.Precedes(message));
        var missing = earlier.Find(delivery => delivery.IsRequired)?.Message.Note;
        DisagreementException.ThrowUnless(
            missing is null,
            $"A message is lost or late: {client} got {received} before {missing}.");
        _expected.RemoveAll(earlier.Contains);
    }

    /// <summary>
    /// A broker may read the retained values of a subscription as late as when it sends them, and
    /// then also finds those that are new.
    /// </summary>
    private void ReplaceUnsentValue(Accepted message)
    {
        var unsent = _expected.FindAll(d => d.RetainedFor is { } f && Matches(f, message));
        unsent.FindAll(waiting => waiting.Message.Note.Name == message.Note.Name)
            .ForEach(waiting => waiting.IsRequired = false);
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
    /// a broker may keep a message for an absent client that would get it with QoS 0 (4.1).
    /// </summary>
    private void ReceiveCorrection(Note note)
    {
        var (value, level) = _offeredValues.Find(
            pair => pair.Value.Note.Name == note.Name && pair.Value.Note.Text == note.Text);
        var isPermitted = value is not null && LastValueOf(note.Name) is { } last && last != value
            && !value.IsOlderValueThan(last) && note.Qos <= Math.Max(level, LevelOf(value))
            && (_values.Contains(value)
                ? value.Race is not null && value.Race == last.Race && (note.Qos < 2 || note.Retain)
                : value.Note.Qos == 0 || level == 0);
        DisagreementException.ThrowUnless(
            isPermitted, $"A message is unexpected or repeated: {client} got {note}.");
        if (!_values.Contains(value!))
        {
            PassEarlierMessages(value!, note);
        }

        _values.Add(value!);
    }

    /// <param name="message">The message.</param>
    /// <param name="levels">The permitted QoS levels, beginning with the original one.</param>
    /// <param name="retainedFor">The filter for which it is a retained value, or null.</param>
    private sealed class Delivery(Accepted message, List<int> levels, string? retainedFor = null)
    {
        public Accepted Message => message;

        public List<int> Levels => levels;

        public string? RetainedFor => retainedFor;

        /// <summary>The subscriptions that have a claim to it.</summary>
        public List<string> Filters { get; init; } = retainedFor is null ? [] : [retainedFor];

        public bool IsRequired { get; set; } = true;

        public bool Permits(Note note) => levels.Contains(note.Qos)
            && note == message.Note with { Qos = note.Qos, Retain = retainedFor is not null };
    }
}
