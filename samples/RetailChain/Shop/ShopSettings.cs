namespace RetailChain.Shop;

/// <param name="Timeout">How long a customer waits for the head office.</param>
/// <param name="ReminderDelay">The time from a receipt until the reminder to review it.</param>
public sealed record ShopSettings(TimeSpan Timeout, TimeSpan ReminderDelay);
