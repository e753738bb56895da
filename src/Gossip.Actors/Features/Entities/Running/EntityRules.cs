using System.Buffers;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities.History;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Features.Entities.Running;

/// <summary>
/// What an entity's class says, with its events as bytes: <c>[["added/1",{…}], …]</c>.
/// </summary>
internal sealed class EntityRules<TCommand, TEvent, TState>(
    ReplicatedEntity<TCommand, TEvent, TState> entity, EntityIndex? index = null)
    : IEntityRules<TEvent, TState>
    where TCommand : notnull
    where TEvent : notnull
    where TState : notnull
{
    /// <summary>Most events of one command.</summary>
    private const int EventsMax = 1024;

    private static readonly FrozenDictionary<string, Type> ByName = typeof(TEvent).Assembly
        .GetTypes()
        .Where(type => type.IsAssignableTo(typeof(TEvent)) && !type.IsAbstract)
        .Select(type => (Type: type, type.GetCustomAttribute<EventNameAttribute>()?.Name))
        .Where(named => named.Name is not null)
        .ToFrozenDictionary(named => named.Name!, named => named.Type, StringComparer.Ordinal);

    private static readonly FrozenDictionary<Type, string> ByType =
        ByName.ToFrozenDictionary(named => named.Value, named => named.Key);

    private readonly ArrayBufferWriter<byte> _buffer = new();

    /// <summary>
    /// Identifies the compiled code that computes states: a snapshot of other code is not used.
    /// </summary>
    public string Code { get; } = string.Join('/', new[]
    {
        entity.GetType(), typeof(TEvent), typeof(TState), typeof(EntityJson),
    }.Select(type => type.Module.ModuleVersionId).Distinct());

    public static string EventNames => string.Join(' ', ByName.Keys.Order(StringComparer.Ordinal));

    public TState Empty => entity.Empty;

    /// <summary>
    /// If set, each event is applied twice, and this is told what differs. It must not throw: the
    /// event would fail here alone.
    /// </summary>
    public Action<string>? OnImpure { get; set; }

    public TState Apply(TState state, TEvent change, EventContext context) =>
        entity.IsDeleted(state) ? state
        : OnImpure is null ? entity.Apply(state, change, context)
        : ApplyTwice(state, change, context);

    public ReadOnlyMemory<byte> EventsOf(EntityChange change) =>
        change.Events ?? index!.ReadEvents(change);

    public bool TryRead(
        ReadOnlyMemory<byte> events, [NotNullWhen(true)] out ImmutableArray<TEvent>? read)
    {
        read = null;
        using var json = JsonDocument.Parse(events);
        (string Name, JsonElement Event)[] named =
        [
            .. json.RootElement.EnumerateArray().Select(item => (item[0].GetString()!, item[1])),
        ];
        if (named.Length > EventsMax)
        {
            throw new JsonException(
                $"The message has {named.Length} events, but the limit is {EventsMax}.");
        }

        if (named.Any(item => !ByName.ContainsKey(item.Name)))
        {
            return false;
        }

        read =
        [
            .. named.Select(item =>
                (TEvent)(EntityJson.Read(item.Event, ByName[item.Name], entity.OnIncomplete)
                    ?? throw new JsonException("The event is null."))),
        ];
        return true;
    }

    /// <exception cref="GossipException">entity-class.</exception>
    public byte[] Write(ImmutableArray<TEvent> events)
    {
        if (events.Length > EventsMax)
        {
            throw Wrong($"one command stores {events.Length} events, but the limit is {EventsMax}");
        }

        _buffer.ResetWrittenCount();
        using var json = new Utf8JsonWriter(_buffer, EntityJson.Compact);
        json.WriteStartArray();
        foreach (var one in events)
        {
            json.WriteStartArray();
            json.WriteStringValue(NameOf(one.GetType()));
            JsonSerializer.Serialize(json, one, one.GetType(), EntityJson.Options);
            json.WriteEndArray();
        }

        json.WriteEndArray();
        json.Flush();
        return _buffer.WrittenSpan.ToArray();
    }

    /// <exception cref="GossipException">entity-class: what the class must not have.</exception>
    public void Check()
    {
        if (ByName.Count == 0)
        {
            throw Wrong($"no event type derives from {typeof(TEvent).Name} and has an [EventName]");
        }

        foreach (var type in ByType.Keys.Append(typeof(TState)))
        {
            if (ImmutableTypes.Refuse(type) is { } refusal)
            {
                throw Wrong(refusal);
            }

            if (EntityJson.Reading.LossesIn(type) is { } losses)
            {
                throw Wrong(
                    $"{losses} Set a converter with [JsonConverter], and mark a member with "
                    + "[JsonIgnore] if it is not needed");
            }
        }

        try
        {
            EntityJson.Reading.Read(EntityJson.Write(Empty), typeof(TState), null);
        }
        catch (Exception e) when (e is JsonException or NotSupportedException
            or InvalidOperationException)
        {
            throw Wrong($"its state does not survive a round trip through JSON: {e.Message}");
        }
    }

    /// <summary>Logs the members of stored events and states whose JSON does not fit.</summary>
    public void WarnThrough(ILogger logger) =>
        entity.OnIncomplete = new JsonWarnings(logger).OnIncomplete;

    private TState ApplyTwice(TState state, TEvent change, EventContext context)
    {
        var before = EntityJson.TryWrite(state);
        var after = entity.Apply(state, change, context);
        var fault = Differs(before, state) ? "changes the state that it is given"
            : Differs(EntityJson.TryWrite(after), entity.Apply(state, change, context))
                ? "returns a different state the second time"
            : null;
        if (fault is not null)
        {
            OnImpure!(
                $"{entity.TypeName}.Apply is not a pure function: for '{NameOf(change.GetType())}' "
                + $"it {fault}");
        }

        return after;

        static bool Differs(byte[]? json, TState other) =>
            !json.AsSpan().SequenceEqual(EntityJson.TryWrite(other));
    }

    private string NameOf(Type type) => ByType.TryGetValue(type, out var name)
        ? name
        : throw Wrong($"{type.Name} has no [EventName]");

    private GossipException Wrong(string what) =>
        new("entity-class", $"{entity.GetType().Name} is not a valid replicated entity: {what}.");
}
