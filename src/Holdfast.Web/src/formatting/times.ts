const units = [
  ["d", 86_400],
  ["h", 3600],
  ["min", 60],
  ["s", 1],
] as const;

/** A duration in its largest units: "0.4 s", "42 s", "3 min 5 s", "2 h 10 min", "5 d 3 h"; in one unit "3 min". */
export function duration(milliseconds: number, precision: 1 | 2 = 2): string {
  const seconds = Math.max(0, milliseconds) / 1000;
  if (seconds === 0) return "0 s";
  if (seconds < 9.95) return `${seconds.toFixed(1)} s`;
  const largest = units.findIndex(([, size]) => Math.round(seconds) >= size);
  const [, smallest] = units[Math.min(largest + precision - 1, units.length - 1)] ?? units[3];
  const rounded = Math.round(seconds / smallest) * smallest;
  // Rounding can reach the next larger unit: 59 min 59.8 s is 1 h.
  const parts: string[] = [];
  let rest = rounded;
  for (const [name, size] of units) {
    if (rest >= size) parts.push(`${Math.floor(rest / size)} ${name}`);
    rest %= size;
  }
  return parts.join(" ");
}

/** A time relative to now: "4 min ago", "in 2 h". */
export function relative(moment: Date, now: Date): string {
  const away = moment.getTime() - now.getTime();
  // The clocks of daemon and browser differ, and the page reads its own every few seconds.
  if (Math.abs(away) < 10_000) return "just now";
  return away > 0 ? `in ${duration(away, 1)}` : `${duration(-away, 1)} ago`;
}

const precise = new Intl.DateTimeFormat("en-GB", { dateStyle: "medium", timeStyle: "medium" });
const dayOnly = new Intl.DateTimeFormat("en-GB", { day: "numeric", month: "short" });
const clock = new Intl.DateTimeFormat("en-GB", { timeStyle: "medium" });

/** Date and time in the reader's time zone. */
export function dateTime(value: Date): string {
  return precise.format(value);
}

export function timeOfDay(value: Date): string {
  return clock.format(value);
}

const weekday = new Intl.DateTimeFormat("en-GB", { weekday: "long", day: "numeric", month: "long" });

/** The day of a moment as people call it: "Yesterday", "Monday 23 November", with the year if that is another. */
export function dayName(value: Date, now: Date): string {
  const isDay = (back: number): boolean =>
    value.toDateString() === new Date(now.getFullYear(), now.getMonth(), now.getDate() - back).toDateString();
  if (isDay(0)) return "Today";
  if (isDay(1)) return "Yesterday";
  return `${weekday.format(value)}${value.getFullYear() === now.getFullYear() ? "" : ` ${value.getFullYear()}`}`;
}

/** A calendar day, "2026-11-21", as "21 Nov". */
export function calendarDay(date: string): string {
  return dayOnly.format(new Date(`${date}T12:00:00`));
}
