using System.Text.Json;
using StateEncoding = Gossip.Actors.Protocol.Wire.Proto.ActorStateEncoding;

namespace Gossip.Actors.Features.TopicActors.State;

/// <summary>
/// The state that a topic actor has registered. It is saved as JSON, by member name, whenever JSON
/// gives it back unchanged, and with Hyperion otherwise.
/// </summary>
/// <param name="type">The type of the state.</param>
/// <param name="save">Returns the current state.</param>
/// <param name="restore">Restores a state.</param>
/// <param name="hyperion">Creates the other serializer, given a save and a restore method.</param>
internal sealed class VersionedState(
    Type type, Func<object> save, Action<object> restore,
    Func<Func<object>, Action<object>, ActorState> hyperion)
    : IActorState
{
    private readonly JsonState _json = JsonState.Of(type);

    /// <summary>The state that Hyperion is to write, or has read.</summary>
    private object? _inTransit;

    public int Version { get; init; } = 1;

    /// <summary>Converts the state of an earlier version.</summary>
    public Func<int, JsonElement, object>? Upgrade { get; init; }

    private ActorState Hyperion =>
        field ??= hyperion(() => _inTransit!, state => _inTransit = state);

    public SavedState Save(int bytesMax)
    {
        var state = save();
        var refusal = _json.TryWrite(state, bytesMax, out var bytes);
        if (refusal is null)
        {
            return new(bytes, StateEncoding.Json, Version, _json.Shape.Parts);
        }

        _inTransit = state;
        return new(Hyperion.Save(), StateEncoding.Hyperion, Version, Hyperion.Shape.Parts)
        {
            WhyNotJson = refusal,
        };
    }

    public string? Restore(SavedState saved)
    {
        if (saved.Encoding == StateEncoding.None)
        {
            return "the actor had no state when the snapshot was saved";
        }

        if (saved.Version > Version || (saved.Version < Version && Upgrade is null))
        {
            return $"the saved state has version {saved.Version}, and the actor has version "
                + $"{Version}{(saved.Version < Version ? " and no upgrade function" : "")}";
        }

        return saved.Encoding == StateEncoding.Json ? RestoreJson(saved) : RestoreHyperion(saved);
    }

    private string? RestoreJson(SavedState saved)
    {
        if (saved.Version < Version)
        {
            return ActorState.FailureOf(() => RestoreUpgraded(saved.Version, saved.Bytes));
        }

        string? difference = null;
        return ActorState.FailureOf(() => difference = _json.Shape.DifferenceFrom(saved.Shape))
            ?? difference
            ?? ActorState.FailureOf(() => restore(_json.Read(saved.Bytes, saved.Shape)));
    }

    /// <summary>Hyperion reads only an unchanged type, also for the upgrade function.</summary>
    private string? RestoreHyperion(SavedState saved) =>
        Hyperion.Restore(saved.Bytes.ToArray(), saved.Shape) ?? ActorState.FailureOf(() =>
        {
            if (saved.Version == Version)
            {
                restore(_inTransit!);
                return;
            }

            RestoreUpgraded(
                saved.Version,
                _json.TryWrite(_inTransit!, int.MaxValue, out var json) is { } refusal
                    ? throw new NotSupportedException(
                        $"The upgrade function needs the state as JSON, but {refusal}.")
                    : json);
        });

    private void RestoreUpgraded(int from, ReadOnlyMemory<byte> json) => restore(
        Upgrade!(from, JsonElement.Parse(json.Span))
            ?? throw new InvalidOperationException("The upgrade function returned null."));
}
