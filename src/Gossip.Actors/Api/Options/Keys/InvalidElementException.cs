namespace Gossip.Actors.Api.Options.Keys;

/// <summary>
/// An element of a list is invalid. The message names the element and the cause, so it is shown
/// without the description of the list's type.
/// </summary>
internal sealed class InvalidElementException(string element, FormatException cause)
    : FormatException($"invalid element {element}: {cause.Message}", cause);
