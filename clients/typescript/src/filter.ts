import { isObject } from "./json.js";
import type { Inherited, Value } from "./queries.js";
import { textOf } from "./url.js";

type Bounds<K> = K extends "boolean" | "exists" ? unknown : { gt?: Value<K>; gte?: Value<K>; lt?: Value<K>; lte?: Value<K> };
type Prefix<K> = K extends "text" | "any" ? { prefix?: string } : unknown;
type Contains<K> = K extends "text" | "any" | "exists" ? { contains?: string } : unknown;
type Operators<K> = { eq?: Value<K>; in?: readonly Value<K>[]; exists?: boolean } & Bounds<K> & Prefix<K> & Contains<K>;
type Positive<K> = Value<K> | readonly Value<K>[] | Operators<K>;

/** A value, a list of values, or operators that must all hold. `not` negates a value, a list or one operator. */
export type Condition<K> = Value<K> | readonly Value<K>[] | (Operators<K> & { not?: Positive<K> });

/** The paths of the objects and lists that a path leads through. */
type Parents<P> = P extends `${infer Head}.${infer Rest}` ? Head | `${Head}.${Parents<Rest>}` : never;

/** The kind of each path below P, relative to P. */
type Below<S, P> = { [Q in keyof S as Q extends `${P & string}.${infer Rest}` ? Rest : never]: S[Q] };

type Filters<S> = Filter<S> | readonly Filter<S>[];

/** One element of a nested list must meet a filter. With `not`, none may. */
export interface Elements<S> {
  some?: Filters<S>;
  not?: { some: Filters<S> };
}

/** Conditions by path. S has the kind of each path. Of the filters in `or`, one must hold; of those in `nor`, none. */
export type Filter<S> = {
  readonly [P in keyof S | Parents<keyof S> | "or" | "nor"]?:
    | (P extends keyof S ? Condition<S[P]> : never)
    | (string extends P ? Elements<S> | readonly Filters<S>[] : never)
    | (P extends Parents<keyof S> ? Elements<Below<S, P>> : never)
    | (P extends "or" | "nor" ? readonly Filters<S>[] : never)
    | Inherited<P>;
};

const bounds = new Map([["gt", ">"], ["gte", ">="], ["lt", "<"], ["lte", "<="]]);

/** Returns the parameter filter. It quotes every path and value, so no text can add a condition. */
export function filterText(filter: unknown): string {
  const conditions: string[] = [];
  for (const part of Array.isArray(filter) ? (filter as unknown[]) : [filter]) {
    if (!isPlain(part)) throw new TypeError('filter: want an object such as {status: "paid"}, or a list of them');
    for (const [key, value] of Object.entries(part)) {
      conditions.push(...(isGroup(key, value) ? [groupOf(key, value)] : conditionsOf(key, value, false)));
    }
  }
  return conditions.join(" ");
}

/** Reports whether a value is an object that has its content in its members, unlike a Date, a Map or a Set. */
export function isPlain(value: unknown): value is Record<string, unknown> {
  return isObject(value) && Object.prototype.toString.call(value) === "[object Object]";
}

/** Reports whether a member has alternatives. With values or operators, "or" and "nor" name a field. */
function isGroup(key: string, value: unknown): value is unknown[] {
  return (key === "or" || key === "nor") && Array.isArray(value) && value.some((one) => isPlain(one) || Array.isArray(one));
}

function groupOf(key: string, alternatives: unknown[]): string {
  return `${key === "nor" ? "-" : ""}(${Array.from(alternatives, (one) => innerText(key, one)).join(" | ")})`;
}

/** Returns the text of an alternative or of an element's filter. The syntax has no empty one. */
function innerText(key: string, filter: unknown): string {
  const text = filterText(filter);
  if (text === "") throw new TypeError(`filter ${key}: want a condition in each of its filters`);
  return text;
}

function conditionsOf(path: string, condition: unknown, negated: boolean): string[] {
  if (!isPlain(condition)) return operatorOf(path, Array.isArray(condition) ? "in" : "eq", condition, negated);
  const operators = Object.entries(condition);
  if (operators.length === 0) throw new TypeError(`filter ${path}: want an operator, such as {gte: 1}`);
  if (negated && operators.length > 1) throw new TypeError(`filter ${path}: "not" takes one operator; negate several with "nor"`);
  return operators.flatMap(([operator, operand]) => operatorOf(path, operator, operand, negated));
}

function operatorOf(path: string, operator: string, operand: unknown, negated: boolean): string[] {
  const field = (not: boolean) => (not ? "-" : "") + quote(path);
  const value = (v: unknown) => {
    if (v === null) throw new TypeError(`filter ${path}: null equals nothing; write {exists: false}`);
    return quote(textOf(v, `filter ${path}`));
  };
  switch (operator) {
    case "not":
      return conditionsOf(path, operand, !negated);
    case "some":
      return [`${field(negated)}{${innerText(path, operand)}}`];
    case "eq":
      return [`${field(negated)}:${value(operand)}`];
    case "prefix":
      return [`${field(negated)}:${value(operand)}*`];
    case "contains":
      return [`${field(negated)}~${value(operand)}`];
    case "exists":
      if (typeof operand !== "boolean") throw new TypeError(`filter ${path}: "exists" takes true or false`);
      return [`${field(operand === negated)}:*`];
    case "in":
      if (!Array.isArray(operand)) throw new TypeError(`filter ${path}: "in" takes a list`);
      if (operand.length > 0) return [`${field(negated)}:${Array.from(operand, value).join(",")}`];
      return negated ? [] : [`${field(false)}:*`, `${field(true)}:*`]; // the syntax has no empty list
  }
  const bound = bounds.get(operator);
  if (bound === undefined) {
    throw new TypeError(`filter ${path}: unknown operator "${operator}"; want eq, in, gt, gte, lt, lte, prefix, contains, exists, some or not`);
  }
  return [field(negated) + bound + value(operand)];
}

/** Returns a path or a value in quotes. */
export function quote(text: string): string {
  return `"${text.replace(/["\\]/g, "\\$&")}"`;
}
