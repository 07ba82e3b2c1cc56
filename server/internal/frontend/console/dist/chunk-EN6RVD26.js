import{e as o,f as r}from"./chunk-YNHYIH4U.js";import"./chunk-QLSCAACY.js";import"./app.js";export{r as ConflictNotice,o as UnseenChanges};
